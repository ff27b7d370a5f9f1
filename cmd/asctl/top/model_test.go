package top

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/ansi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var (
	update = flag.Bool("update", false, "rewrite the golden frames")
	noon   = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
)

const groups = "namespaces/default/groups/"

func group(id string, inService, desired, maxSize int32) *pb.Group {
	return &pb.Group{
		Name: groups + id, State: pb.Group_ACTIVE, DesiredCapacity: &desired, MaxSize: &maxSize, Counts: &pb.Group_Counts{InService: &inService},
		LaunchConfiguration: &pb.VersionReference{Name: "namespaces/default/configurations/app", Version: 3},
	}
}

func manyGroups(n int) (all []*pb.Group) {
	for i := range n {
		all = append(all, group(fmt.Sprintf("group-%03d", i), 2, 2, 4))
	}
	return all
}

// screen is a model whose reads are answered from data, at a time that the test sets.
type screen struct {
	*model
	clock time.Time
	data  snapshot
	fails error
	reads int
}

func newScreen(t *testing.T) *screen {
	web, batch, mailer, docs := group("web", 4, 6, 8), group("batch", 580, 600, 1000), group("mailer", 0, 2, 4), group("docs", 0, 0, 2)
	web.Counts.Pending, web.Counts.Unhealthy = new(int32(2)), new(int32(1))
	batch.Refresh = &pb.Refresh{State: pb.Refresh_REPLACING, Replaced: new(int32(9)), Remaining: new(int32(591))}
	batch.Counts.Waiting = new(int32(1))
	mailer.Conditions = []*pb.Condition{{Type: "BELOW_DESIRED"}}
	docs.ScaleToZero, docs.Counts.Warmed = &pb.ScaleToZero{IdleTime: durationpb.New(time.Minute)}, new(int32(1))
	before := timestamppb.New(noon.Add(-time.Minute))
	overviews := resource.Overviews{
		web.Name:   {Image: "shop:2", Hostnames: "shop.example.com,+1", Requests: "120", Errors: "0.4", Latency: "85ms"},
		batch.Name: {Image: "batch:7"}, mailer.Name: {}, docs.Name: {Requests: "0", Errors: "0", Latency: "-"},
	}
	s := &screen{clock: noon, data: snapshot{
		leader: "n1", groups: []*pb.Group{web, batch, mailer, docs}, summary: "web is ACTIVE: 4 instances in service, 6 desired.",
		findings: []*pb.Finding{{
			Severity: pb.Finding_ERROR, Group: mailer.Name, Problem: "No instance is healthy.", Cause: "The machine ended.",
			Command: "asctl explain group mailer",
		}},
		instances: []*pb.Instance{
			{Name: web.Name + "/instances/i-0123456789abcdef0", State: pb.Instance_PENDING, CreateTime: before},
			{
				Name: web.Name + "/instances/i-0123456789abcdef1", State: pb.Instance_IN_SERVICE, Health: pb.Instance_UNHEALTHY,
				CreateTime: before, Addresses: []string{"10.0.0.7"}, StatusReason: "check failed",
			},
		},
		activities: []*pb.Activity{{Kind: pb.Activity_REPLACE, Status: pb.Activity_FAILED, StartTime: before, Message: "no capacity"}},
		trends:     map[string]trend{web.Name: {serving: map[int]float64{2: 0, 3: 1, 4: 2, 6: 8, 7: 6, 8: 4, 9: 4}}},
		overviews:  overviews,
	}}
	o := options()
	o.Now = func() time.Time { return s.clock }
	s.model = newModel(t.Context(), nil, o, 24)
	s.read = s.answer
	for _, e := range []*pb.Event{
		{Group: "web", Activity: "1", Type: pb.Event_ACTIVITY_STARTED, Message: "rule cpu: desired 4 → 6"},
		{Group: "mailer", Activity: "2", Type: pb.Event_ACTIVITY_STARTED},
		{Group: "mailer", Activity: "2", Type: pb.Event_ACTIVITY_ENDED, Message: "SCALE_OUT FAILED: 0 of 2 launched"},
		{Group: "web", Type: pb.Event_INSTANCE_STATE},
	} {
		e.Namespace, e.Time = "default", before
		e.Attributes = map[string]string{"kind": "SCALE_OUT", "status": "FAILED", "from": "4", "to": "6"}
		_ = s.feed.add(e)
	}
	s.wait(0)
	return s
}

func (s *screen) answer(q query) (snapshot, error) {
	s.reads++
	d := s.data
	d.at, d.skip, d.total = s.clock, q.top, len(d.groups)
	if d.groups = window(d.groups, q.top, q.rows); q.group != "" {
		d.total, d.findings = len(d.instances), nil
	}
	return d, s.fails
}

// send applies a message, and the result of the read that it starts.
func (s *screen) send(msg tea.Msg) *screen {
	for _, read := s.Update(msg); read != nil; {
		_, read = s.Update(read())
	}
	return s
}

func (s *screen) key(code rune) *screen { return s.send(tea.KeyPressMsg{Code: code}) }

func (s *screen) wait(d time.Duration) *screen {
	s.clock = s.clock.Add(d)
	return s.send(nil)
}

func (s *screen) resize(width, height int) *screen {
	return s.send(tea.WindowSizeMsg{Width: width, Height: height}).wait(time.Second)
}

func contains(t *testing.T, frame string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(frame, text) {
			t.Errorf("%q is missing in\n%s", text, frame)
		}
	}
}

func TestFrames(t *testing.T) {
	for name, act := range map[string]func(*screen){
		"groups":    func(*screen) {},
		"wide":      func(s *screen) { s.resize(120, 20) },
		"widest":    func(s *screen) { s.resize(170, 20) },
		"tiny":      func(s *screen) { s.resize(36, 6) },
		"ascii":     func(s *screen) { s.style = styleOf(false, func(string) string { return "C" }) },
		"instances": func(s *screen) { s.key(tea.KeyEnter) },
		"none":      func(s *screen) { s.data, s.feed.activities = snapshot{}, nil; s.resize(80, 16) },
		"end": func(s *screen) {
			s.data.groups = manyGroups(1000)
			s.wait(time.Minute).key(tea.KeyEnd).wait(time.Second)
		},
		"lost": func(s *screen) { s.fails = errors.New("no server responds at n1:7400"); s.wait(time.Minute) },
	} {
		s, file := newScreen(t), "testdata/"+name+".txt"
		act(s)
		got := s.frame() + "\n"
		if *update {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if want, err := os.ReadFile(file); err != nil || got != string(want) {
			t.Errorf("%s (%v): got\n%swant\n%s", name, err, got, want)
		}
	}
}

func TestEventsCauseAtMostTwoReadsASecond(t *testing.T) {
	s := newScreen(t)
	flood := func(group string) int {
		s.reads = 0
		for range 200 {
			_ = s.feed.add(&pb.Event{Namespace: "default", Group: group})
			s.wait(10 * time.Millisecond)
		}
		return s.reads
	}
	if reads := flood("batch"); reads != 4 {
		t.Errorf("%d reads in 2 s, want 4", reads)
	}
	s.key(tea.KeyEnter).wait(time.Minute)
	if reads := flood("batch"); reads != 0 {
		t.Errorf("events of another group caused %d reads", reads)
	}
	if reads := flood("web"); reads != 4 {
		t.Errorf("%d reads of the open group in 2 s, want 4", reads)
	}
}

func TestARefusedTokenStopsTheReads(t *testing.T) {
	s := newScreen(t)
	s.fails, s.reads = status.Error(codes.Unauthenticated, "expired"), 0
	s.wait(5 * time.Second).wait(5 * time.Second).key(tea.KeyEnter).key(tea.KeyEscape)
	if s.reads != 1 {
		t.Errorf("%d reads, want 1", s.reads)
	}
	contains(t, s.frame(), "The data is 10s old: the token is refused", "mailer", "not live")
}

func TestASlowReadIsShownAndDoesNotFillAnotherPage(t *testing.T) {
	s := newScreen(t)
	s.clock = s.clock.Add(5 * time.Second)
	_, read := s.Update(nil)
	contains(t, s.wait(3*time.Second).frame(), "The data is 8s old: waiting for a node")
	s.key(tea.KeyEnter).Update(read())
	contains(t, s.frame(), "Reading web", "3 of 6")
}

func TestTheCursorStaysOnItsGroup(t *testing.T) {
	s := newScreen(t).key(tea.KeyDown)
	s.data.groups = append(manyGroups(2), s.data.groups...)
	contains(t, s.wait(time.Minute).frame(), "> batch")
	contains(t, s.key(tea.KeyEnter).key(tea.KeyEscape).frame(), "> batch")
	s.data.groups = s.data.groups[:1]
	contains(t, s.wait(time.Minute).frame(), "> group-000")
}

func TestTheSentence(t *testing.T) {
	of := func(group string, severity pb.Finding_Severity) *pb.Finding {
		return &pb.Finding{Group: group, Severity: severity}
	}
	a, b := of("a", pb.Finding_ERROR), of("b", pb.Finding_WARNING)
	for want, d := range map[string]snapshot{
		"The group is as wanted":                                {total: 1, findings: []*pb.Finding{of("a", pb.Finding_NOTICE)}},
		"All 2 groups are as wanted, but the cluster needs you": {total: 2, findings: []*pb.Finding{of("", pb.Finding_ERROR)}},
		"2 groups need you":                                     {total: 2, findings: []*pb.Finding{a, a, b}},
		"At least 1 group needs you":                            {total: 2, findings: []*pb.Finding{a}, moreFindings: true},
	} {
		if got := d.verdict(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnyTextFitsAnyScreenAndSendsNoCommands(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		text := "\x1b]0;x\a\u009b2J\x9b\r\n\u202e界" + rapid.String().Draw(r, "text")
		s := newScreen(t)
		s.utf8 = rapid.Bool().Draw(r, "utf8")
		s.data.leader, s.data.summary, s.data.instances[1].StatusReason, s.data.activities[0].Message = text, text, text, text
		s.data.groups[1].Name, s.data.groups[2].Conditions[0].Type = groups+text, text
		s.data.findings[0] = &pb.Finding{Severity: pb.Finding_ERROR, Problem: text, Cause: text, Command: text}
		s.data.overviews[groups+"web"] = resource.Overview{Image: text, Hostnames: text}
		_ = s.feed.add(&pb.Event{Type: pb.Event_REQUEST_REFUSED, Group: text, Message: text})
		s.feed.fail(errors.New(text))
		s.resize(rapid.IntRange(1, 200).Draw(r, "width"), rapid.IntRange(1, 50).Draw(r, "height"))
		frames := []string{s.frame(), s.key(tea.KeyEnter).frame()}
		s.fails = errors.New(text)
		for _, frame := range append(frames, s.wait(time.Minute).frame()) {
			lines := strings.Split(frame, "\n")
			for _, line := range lines {
				unfit := func(c rune) bool { return !unicode.IsPrint(c) || !s.utf8 && c > unicode.MaxASCII }
				if len(lines) != s.height || ansi.StringWidth(line) > s.width || strings.ContainsFunc(line, unfit) {
					r.Fatalf("%d lines, of which one is %q", len(lines), line)
				}
			}
		}
	})
}

func TestTheStripFitsAndShowsEachState(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		n := rapid.OneOf(rapid.Int32Range(0, 4), rapid.Int32Range(0, 100_000))
		g, size := group("web", n.Draw(r, "in service"), n.Draw(r, "desired"), n.Draw(r, "max")), rapid.IntRange(8, 40).Draw(r, "size")
		c := g.Counts
		for _, count := range []**int32{&c.Unhealthy, &c.Pending, &c.Waiting, &c.Terminating, &c.Standby, &c.Warmed} {
			*count = new(n.Draw(r, "count"))
		}
		strip := style{utf8: true}.strip(g, size)
		for _, part := range cellsOf(g) {
			if strings.Contains(strip, part.glyph) != (part.n > 0) || ansi.StringWidth(strip) > size+1 {
				r.Fatalf("%s, with %d %s", strip, part.n, part.word)
			}
		}
	})
}
