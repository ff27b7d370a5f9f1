package top

import (
	"context"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// RequestTimeout is the time limit that the connection should have for a request. It suffices to skip a node that hangs.
const RequestTimeout = 5 * time.Second

const (
	tickInterval = 250 * time.Millisecond
	// The time from one read to the next is within these bounds. Findings and trends change without an event.
	minReadInterval = 500 * time.Millisecond
	maxReadInterval = 3 * time.Second
)

// page is the list of groups, or one group with its instances.
type page struct {
	group       string
	cursor, top int
	snapshot
}

// model is the state of the screen. At most one read is under way.
type model struct {
	style
	namespace     string
	now           func() time.Time
	read          func(query) (snapshot, error)
	feed          *feed
	width, height int
	printed       bool // the frame is not on a screen

	page
	list    page // to return to
	asked   query
	askedAt time.Time
	reading bool
	err     error // of the last read
}

type tick struct{}

type result struct {
	snapshot
	err error
}

func newModel(ctx context.Context, conn *client.Cluster, o Options, height int) *model {
	s := &source{conn: conn, namespace: o.Namespace, now: o.Now, trends: map[string]trend{}, overviews: map[string]overview{}}
	return &model{
		style: styleOf(o.Color, o.Env), namespace: o.Namespace, now: o.Now, width: o.Width, height: height,
		read: func(q query) (snapshot, error) { return s.read(ctx, q) },
		feed: &feed{changed: map[string]bool{}}, page: page{group: o.Group},
	}
}

// load makes the first read.
func (m *model) load() error {
	m.Update(m.refresh()())
	return m.err
}

// Init starts the ticks, which redraw ages and start reads.
func (m *model) Init() tea.Cmd {
	return tea.Tick(tickInterval, func(time.Time) tea.Msg { return tick{} })
}

// Update applies a message, and starts a read if one is due.
func (m *model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	var next tea.Cmd
	switch msg := msg.(type) {
	case tick:
		next = m.Init()
	case tea.WindowSizeMsg:
		if msg.Width > 0 && msg.Height > 0 { // a serial line has no size
			m.width, m.height = msg.Width, msg.Height
		}
	case tea.KeyPressMsg:
		next = m.press(msg.String())
	case result:
		m.accept(msg)
	}
	rows := m.rows()
	m.cursor = max(0, min(m.cursor, m.total-1))
	m.top = max(0, min(m.top, m.cursor, m.total-rows), m.cursor-rows+1)
	return m, tea.Batch(next, m.refresh())
}

func (m *model) press(key string) tea.Cmd {
	switch key {
	case "q", "ctrl+c":
		return tea.Quit
	case "ctrl+z":
		return tea.Suspend
	case "up", "k":
		m.cursor--
	case "down", "j":
		m.cursor++
	case "pgup":
		m.cursor -= m.rows()
	case "pgdown", "space":
		m.cursor += m.rows()
	case "home", "g":
		m.cursor = 0
	case "end", "G":
		m.cursor = m.total
	case "enter", "right":
		if g := m.selected(); g != nil {
			m.list = m.page
			m.page = page{group: g.Name, snapshot: snapshot{
				at: m.at, leader: m.leader, leaderless: m.leaderless, groups: []*pb.Group{g}, trends: m.trends,
				overviews: m.overviews,
			}}
		}
	case "esc", "left":
		if m.group != "" {
			m.page = m.list
		}
	}
	return nil
}

// selected returns the group at the cursor, or nil.
func (m *model) selected() *pb.Group {
	if at := window(m.groups, m.cursor-m.skip, 1); m.group == "" && len(at) > 0 {
		return at[0]
	}
	return nil
}

// accept takes the result of a read. After an error the old data stays.
func (m *model) accept(r result) {
	m.reading = false
	if m.asked.group != m.group && !refused(r.err) {
		return
	}
	if m.err = r.err; r.err != nil {
		return
	}
	// The cursor stays on its group when others are created or deleted.
	name := m.selected().GetName()
	if i := slices.IndexFunc(r.groups, func(g *pb.Group) bool { return g.Name == name }); i >= 0 {
		m.cursor = r.skip + i
	}
	m.snapshot = r.snapshot
}

// refresh returns the command that reads, or nil if no read is due.
func (m *model) refresh() tea.Cmd {
	q, since := query{group: m.group, top: m.top, rows: m.rows()}, m.now().Sub(m.askedAt)
	if m.reading || refused(m.err) || since < minReadInterval && q.group == m.asked.group {
		return nil
	}
	name := m.group
	if name != "" && len(m.groups) > 0 {
		name = m.groups[0].Name // the command line may have its uid
	}
	if !m.feed.takeChange(name) && q == m.asked && since < maxReadInterval {
		return nil
	}
	m.reading, m.asked, m.askedAt = true, q, m.now()
	return func() tea.Msg {
		d, err := m.read(q)
		return result{d, err}
	}
}
