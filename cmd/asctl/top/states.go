package top

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"charm.land/lipgloss/v2"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The words and the strip of this file are those of console/src/states.ts.

// cells are the instances of a group that are in one state.
type cells struct {
	tone        *lipgloss.Style
	glyph, word string
	n           int32
}

// cellsOf returns the instances of a group by state, in the order of its strip. Those that serve come first.
func cellsOf(g *pb.Group) []cells {
	c := g.GetCounts()
	// The counts do not say which state the unhealthy instances are in. Those that leave are the likeliest.
	unhealthy := min(c.GetInService(), max(0, c.GetUnhealthy()-c.GetTerminating()))
	return []cells{
		{&serving, "■", "serving", c.GetInService() - unhealthy},
		{&failing, "×", "unhealthy", unhealthy},
		{&joining, "+", "joining", c.GetInitial() + c.GetPending()},
		{&waiting, "~", "waiting", c.GetWaiting()},
		{&resting, "-", "leaving", c.GetTerminating()},
		{&resting, "s", "on standby", c.GetStandby()},
		{&resting, "w", "warm", c.GetWarmed() + c.GetWarming()},
	}
}

// strip returns a cell for each instance, dots up to max and a tick at desired, in at most size cells and the tick. A
// larger group is drawn to scale, with at least one cell for each state.
func (s style) strip(g *pb.Group, size int) string {
	parts := slices.DeleteFunc(cellsOf(g), func(c cells) bool { return c.n <= 0 })
	total, desired := 0, int(g.GetDesiredCapacity())
	for _, p := range parts {
		total += int(p.n)
	}
	_, high := resource.Bounds(g)
	slots, unit := max(total, desired, int(high), 1), 1.0
	if max(total, desired) > size {
		unit = float64(size) / float64(slots)
	}
	var strip []string
	fill := func(end int, cell string) {
		strip = append(strip, slices.Repeat([]string{cell}, max(0, end-len(strip)))...)
	}
	sum, tick := 0, int(math.Ceil(float64(desired)*unit))
	for i, p := range parts {
		sum += int(p.n)
		fill(max(len(strip)+1, min(int(float64(sum)*unit), size-(len(parts)-1-i))), s.paint(*p.tone, p.glyph))
		if sum == desired {
			tick = len(strip)
		} else if sum < desired {
			tick = max(tick, len(strip))
		}
	}
	fill(min(slots, size), s.paint(resting, "·"))
	return strings.Join(slices.Insert(strip, min(max(tick, 0), len(strip)), s.paint(plain, "│")), "")
}

func ratio(g *pb.Group) string {
	return fmt.Sprintf("%d of %d", cellsOf(g)[0].n, g.GetDesiredCapacity())
}

// sparkline draws a trend from zero. It leaves space for growth, so that a constant size is not a solid block.
func (s style) sparkline(g *pb.Group, t trend) string {
	levels, peak := []rune("_▁▂▃▄▅▆▇"), 1.0
	for _, v := range t.serving {
		peak = max(peak, v)
	}
	_, high := resource.Bounds(g)
	top := max(peak, min(2*peak, float64(high)))
	line := []rune(strings.Repeat(" ", trendMinutes))
	for i := range line {
		if v, ok := t.serving[i]; ok {
			line[i] = levels[min(max(int(math.Ceil(v/top*7)), 0), 7)]
		}
	}
	return s.paint(resting, string(line))
}

// groupStates returns what there is to say of a group besides the instances that serve. The end may be cut off, so what
// the strip shows comes last.
func (s style) groupStates(g *pb.Group) string {
	var all []string
	if g.State != pb.Group_ACTIVE {
		all = append(all, s.paint(waiting, words(g.State)))
	}
	for _, c := range g.Conditions {
		all = append(all, s.paint(waiting, words(c.Type)))
	}
	switch r := g.Refresh; {
	case r == nil || r.State == pb.Refresh_SUCCESSFUL:
	case resource.RefreshRuns(r):
		text := fmt.Sprintf("refresh %s %d of %d", words(r.State), r.GetReplaced(), r.GetReplaced()+r.GetRemaining())
		all = append(all, s.paint(toneOf(r.State, joining), text))
	default:
		all = append(all, s.paint(toneOf(r.State, resting), "refresh "+words(r.State)))
	}
	if g.GetScaleToZero().GetIdleTime().AsDuration() > 0 && g.GetDesiredCapacity() == 0 {
		all = append(all, s.paint(resting, "sleeping"))
	}
	for _, c := range cellsOf(g)[1:] {
		if c.n > 0 {
			all = append(all, s.paint(*c.tone, fmt.Sprintf("%d %s", c.n, c.word)))
		}
	}
	return strings.Join(all, ", ")
}

// toneOf returns the colour of the state of an instance, an activity or a refresh, or of a severity.
func toneOf(state fmt.Stringer, otherwise lipgloss.Style) lipgloss.Style {
	switch state.String() {
	case "IN_SERVICE", "SUCCESSFUL":
		return serving
	case "INITIAL", "PENDING", "PENDING_PROCEED", "IN_PROGRESS":
		return joining
	case "PENDING_WAIT", "TERMINATING_WAIT", "PARTIAL", "CHECKPOINT", "WARNING":
		return waiting
	case "FAILED", "ROLLING_BACK", "ROLLED_BACK", "ERROR":
		return failing
	}
	return otherwise
}

func (s style) instanceState(i *pb.Instance) string {
	switch {
	case i.Health == pb.Instance_UNHEALTHY && i.State == pb.Instance_IN_SERVICE:
		return s.paint(failing, "unhealthy")
	case i.Pool == pb.Instance_WARM:
		return s.paint(resting, words(i.State))
	}
	return s.paint(toneOf(i.State, resting), words(i.State))
}

// urgent returns the findings that need somebody. Notices do not.
func (d *snapshot) urgent() []*pb.Finding {
	return slices.DeleteFunc(slices.Clone(d.findings), func(f *pb.Finding) bool { return f.Severity == pb.Finding_NOTICE })
}

// verdict returns the sentence about all groups.
func (d *snapshot) verdict() string {
	urgent, needy := d.urgent(), map[string]bool{}
	for _, f := range urgent {
		needy[f.Group] = true
	}
	delete(needy, "")
	least, all := "", fmt.Sprintf("All %d groups are as wanted", d.total)
	if d.moreFindings && len(urgent) == len(d.findings) {
		least = "At least "
	}
	switch {
	case len(needy) == 1:
		return least + "1 group needs you"
	case len(needy) > 1:
		return fmt.Sprintf("%s%d groups need you", least, len(needy))
	case d.total == 0:
		return "No groups yet"
	case d.total == 1:
		all = "The group is as wanted"
	}
	if len(urgent) > 0 {
		return all + ", but the cluster needs you"
	}
	return all
}
