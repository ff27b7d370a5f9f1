package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/x/ansi"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// A node that has never heard from a leader reports an age above unknownAge.
	unknownAge = 365 * 24 * time.Hour
	// slowRead is the duration of a read after which the screen stops saying that it is live.
	slowRead = 2 * time.Second
	// Below shortScreen lines there are no findings and activities. From wideScreen columns on there are more columns.
	shortScreen, wideScreen = 16, 110
)

// View returns the frame, for the alternate screen.
func (m *model) View() tea.View {
	v := tea.NewView(m.frame())
	v.AltScreen = true
	return v
}

// frame returns lines that fit the screen: the head, the list, activities in the space that is left, and the keys.
func (m *model) frame() string {
	lines := m.head()
	if m.group == "" {
		lines = append(lines, m.groupTable()...)
	} else {
		lines = append(lines, m.instanceTable()...)
	}
	if m.height >= shortScreen {
		lines = append(append(lines, "", m.paint(resting, "Activities")), m.activityTable(m.height-len(lines)-3)...)
	}
	if !m.printed && len(lines) < m.height {
		lines = append(append(lines, make([]string, m.height-1-len(lines))...), m.foot())
	}
	lines = window(lines, 0, m.height)
	for i, line := range lines {
		lines[i] = strings.TrimRight(m.fit(strings.TrimRight(line, " "), m.width), " ")
	}
	return strings.Join(lines, "\n")
}

// rows returns how many rows of the list fit below the head and the titles.
func (m *model) rows() int {
	rows := m.height - len(m.head()) - 2
	if m.height >= shortScreen {
		rows -= 2 + m.height/5
	}
	return max(1, rows)
}

// head returns the sentence, why the data is not live, the open group's capacity, and the worst findings.
func (m *model) head() []string {
	sentence := m.verdict()
	if m.group != "" || m.at.IsZero() {
		sentence = cmp.Or(m.summary, "Reading "+cmp.Or(m.title(m.group), "the groups")+"…")
	}
	lines := append(m.wrap(strong, sentence), m.wrap(failing, m.trouble())...)
	if m.group != "" && len(m.groups) > 0 {
		g := m.groups[0]
		low, high := resource.Bounds(g)
		lines = append(lines, m.table([][]string{{
			ratio(g), m.strip(g, m.stripSize()), m.from(60, m.sparkline(g, m.trends[g.Name])),
			m.paint(resting, fmt.Sprintf("min %d, max %d", low, high)), m.groupStates(g),
		}}, m.width)...)
		if m.height >= shortScreen {
			lines = append(lines, m.overviewLine(g)...)
		}
	}
	if m.height < shortScreen {
		return lines
	}
	return append(append(lines, m.worstFindings()...), "")
}

// worstFindings returns the worst finding of each of three groups, or of the only one with its cause and its command.
func (m *model) worstFindings() (lines []string) {
	var worst []*pb.Finding
	for _, f := range m.urgent() {
		if len(worst) == 3 || slices.ContainsFunc(worst, func(w *pb.Finding) bool { return w.Group == f.Group }) {
			continue
		}
		text := f.Problem
		if title := m.title(f.Group); m.group == "" && !strings.HasPrefix(text, "Group "+title+" ") {
			text = strings.TrimPrefix(title+": ", ": ") + text
		}
		worst, lines = append(worst, f), append(lines, m.paint(toneOf(f.Severity, resting), words(f.Severity)+": ")+m.paint(plain, text))
	}
	if len(worst) == 1 {
		return slices.Concat(lines, m.wrap(resting, cmp.Or(worst[0].Cause, worst[0].Next)), m.wrap(plain, worst[0].Command))
	}
	return lines
}

// wrap returns a text in at most two lines, the second of which may be too long.
func (m *model) wrap(tone lipgloss.Style, text string) (lines []string) {
	text = style{utf8: m.utf8}.paint(plain, strings.TrimSpace(text))
	first, _, _ := strings.Cut(ansi.Wrap(text, m.width, ""), "\n")
	if !strings.HasPrefix(text, first) || m.height < shortScreen {
		first = text
	}
	for _, line := range []string{first, strings.TrimSpace(text[len(first):])} {
		if line != "" {
			lines = append(lines, m.paint(tone, line))
		}
	}
	return lines
}

// trouble returns how old the data is and why, or "" if it is live. The age comes first, so that it is never cut off.
func (m *model) trouble() string {
	age := "The data is " + output.Age(timestamppb.New(m.at), m.now()) + " old: "
	if m.at.IsZero() {
		age = "There is no data: "
	} else if m.now().Sub(m.at) > unknownAge {
		age = "The data is of unknown age: "
	}
	switch {
	case refused(m.err):
		return age + "the token is refused; quit and start again with a valid one (" + m.err.Error() + ")"
	case m.err != nil:
		return age + m.err.Error()
	case m.leaderless:
		return age + "the cluster has no leader"
	case m.reading && m.now().Sub(m.askedAt) > slowRead:
		return age + "waiting for a node to respond"
	}
	return ""
}

func (m *model) foot() string {
	keys, place := "j/k move  enter open  q quit", "namespace "+m.namespace
	if m.group != "" {
		keys, place = "j/k move  esc back  q quit", m.title(m.group)
	} else if m.namespace == resource.AllNamespaces {
		place = "all namespaces"
	}
	state := m.paint(serving, "live")
	if m.trouble() != "" {
		state = m.paint(failing, "not live")
	} else if m.leader != "" {
		state += m.paint(resting, ", "+m.leader+" leads")
	}
	right := m.paint(resting, place+"  ") + state
	return m.fit(m.paint(resting, keys), max(len(keys), m.width-ansi.StringWidth(right)-2)) + "  " + right
}

// title returns the id of the group in a name, with its namespace if several are shown.
func (m *model) title(name string) string {
	if namespace := resource.NamespaceIn(name); m.namespace == resource.AllNamespaces && namespace != "default" && name != "" {
		return namespace + "/" + resource.GroupIn(name)
	}
	return resource.GroupIn(name)
}

func (m *model) stripSize() int { return min(max(m.width/4-4, 8), 40) }

// from returns a cell on a screen of at least the width, and nothing on others.
func (m *model) from(width int, cell string) string {
	if m.width < width {
		return ""
	}
	return cell
}

func (m *model) groupTable() []string {
	if m.total == 0 && !m.at.IsZero() {
		return []string{"  asctl example web | asctl apply -f -"}
	}
	titles := []string{"Group", "Serving", "Capacity", m.from(60, "10 minutes"), m.from(wideScreen, "Version"), "State"}
	return list(m, titles, m.groups, func(g *pb.Group) []string {
		name := m.paint(plain, m.title(g.Name))
		return []string{
			strings.TrimRight(m.fit(name, m.width/4), " "), ratio(g), m.strip(g, m.stripSize()), m.from(60, m.sparkline(g, m.trends[g.Name])),
			m.from(wideScreen, m.paint(plain, resource.VersionName(g.LaunchConfiguration))), m.statesWithQueue(g),
		}
	})
}

// statesWithQueue puts the group's queue before its states, which the strip shows too.
func (m *model) statesWithQueue(g *pb.Group) string {
	for _, f := range m.findings {
		if f.Kind == "REQUESTS_QUEUED" && f.Group == g.Name {
			return strings.TrimSuffix(m.paint(waiting, strings.TrimSuffix(f.Problem, "."))+", "+m.groupStates(g), ", ")
		}
	}
	return m.groupStates(g)
}

func (m *model) instanceTable() []string {
	if m.total == 0 && m.summary != "" {
		return []string{"  No instances"}
	}
	titles := []string{"Instance", "State", "Age", "Version", m.from(wideScreen, "Zone"), "Address", "Reason"}
	return list(m, titles, m.instances, func(i *pb.Instance) []string {
		cell := map[string]string{}
		for _, c := range resource.Instances.Columns {
			cell[c.Title] = m.paint(plain, c.Value(i, m.now()))
		}
		return []string{
			m.paint(plain, output.Last(i.Name)), m.instanceState(i), cell["AGE"], cell["CONFIG"], m.from(wideScreen, cell["ZONE"]),
			cell["ADDRESS"], cell["REASON"],
		}
	})
}

// list returns the titles and the rows on the screen, with the cursor. Rows that are not read yet are dots.
func list[T any](m *model, titles []string, items []T, cells func(T) []string) []string {
	shown := min(m.rows(), m.total-m.top)
	rows := [][]string{titles}
	for i, title := range titles {
		titles[i] = m.paint(resting, title)
	}
	for n := m.top; n < m.top+shown; n++ {
		row := append([]string{m.paint(resting, "…")}, make([]string, len(titles)-1)...)
		for _, item := range window(items, n-m.skip, 1) {
			row = cells(item)
		}
		rows = append(rows, row)
	}
	lines := m.table(rows, max(m.stripSize()+1, m.width/4, 21))
	for i := range lines {
		mark := "  "
		if i-1 == m.cursor-m.top && !m.printed {
			mark = m.paint(strong, "> ")
		}
		lines[i] = mark + lines[i]
	}
	if m.group == "" {
		lines = m.withOverviews(lines)
	} else {
		lines = withColumn(m, lines, "Image", m.instances, func(i *pb.Instance) string {
			return resource.ShortImage(m.images.OfInstance(i))
		})
	}
	if m.height-len(m.head()) < 3 {
		return lines[1:] // a row says more than the titles
	}
	if shown < m.total && m.height >= shortScreen {
		lines = append(lines, m.paint(resting, fmt.Sprintf("  %d to %d of %d", m.top+1, m.top+shown, m.total)))
	}
	return lines
}

func (m *model) activityTable(height int) (lines []string) {
	activities, err := m.feed.latest()
	if err != nil && m.trouble() == "" {
		lines = append(lines, m.paint(failing, "  Events are not followed: "+err.Error()))
	}
	if m.group != "" {
		activities = m.activities
	}
	var rows [][]string
	for _, a := range window(activities, 0, height-len(lines)) {
		group, what, why := m.title(a.Name), "", a.Cause
		if m.group != "" {
			group = ""
		}
		if a.Kind != pb.Activity_KIND_UNSPECIFIED {
			what = words(a.Kind)
		}
		if a.GetFromCapacity() != a.GetToCapacity() {
			what += " " + resource.CapacityChange(a)
		}
		if a.Status != pb.Activity_SUCCESSFUL {
			why = cmp.Or(a.Message, why)
		}
		rows = append(rows, []string{
			fmt.Sprintf("%5s", output.Age(a.StartTime, m.now())), m.paint(plain, group), what,
			m.paint(toneOf(a.Status, resting), words(a.Status)), m.paint(plain, why),
		})
	}
	if len(rows)+len(lines) == 0 {
		return []string{"  None lately"}
	}
	return append(lines, m.table(rows, max(m.width/4, 12))...)
}
