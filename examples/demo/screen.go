package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// screen shows the picture: redrawn in place on a terminal, a line per change
// elsewhere.
type screen struct {
	out      io.Writer
	terminal bool
	start    time.Time
	chapter  string
	console  string // its URL; empty: the nodes are in a network that no browser reaches
	lastLine string
	lastSent int64
	lastLook time.Time
	seen     int64 // events already printed off a terminal
}

func newScreen() *screen {
	return &screen{out: os.Stdout, terminal: term.IsTerminal(int(os.Stdout.Fd())), start: time.Now()}
}

// announce prints the URL of the console, and keeps it in the picture.
func (s *screen) announce(console string) {
	s.console = console
	fmt.Fprintln(s.out, "Console:", console)
}

// say begins a chapter of the story.
func (s *screen) say(format string, args ...any) {
	s.chapter = fmt.Sprintf(format, args...)
	if !s.terminal {
		fmt.Fprintf(s.out, "\n%6.1fs  == %s\n", time.Since(s.start).Seconds(), s.chapter)
	}
}

func (s *screen) show(p picture, o *observer, l *load) {
	sent := l.sent.Load()
	rate := 0.0
	if d := time.Since(s.lastLook); !s.lastLook.IsZero() && d > 0 {
		rate = float64(sent-s.lastSent) / d.Seconds()
	}
	s.lastSent, s.lastLook = sent, time.Now()

	if !s.terminal {
		s.plain(p, o, l)
		return
	}
	width, height, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		width, height = 80, 24
	}
	head := []string{
		fmt.Sprintf("AS demo  %5.1fs", time.Since(s.start).Seconds()),
		s.chapter,
		"",
		fmt.Sprintf("  cluster    leader %s, term %d", cmp.Or(p.leader, "(none)"), p.term),
		fmt.Sprintf("  capacity   desired %d of %d..%d   in service %d   pending %d   leaving %d",
			p.group.GetDesiredCapacity(), p.group.GetMinSize(), p.group.GetMaxSize(), p.group.GetCounts().GetInService(),
			p.group.GetCounts().GetInitial()+p.group.GetCounts().GetPending(), p.group.GetCounts().GetTerminating()),
		fmt.Sprintf("  load       %3.0f requests/s   %d sent   %d failed   %s",
			rate, sent, l.failed.Load(), l.latency().Round(time.Millisecond/10)),
	}
	if p.hosts != nil {
		head = append(head, "  hosts      "+describeHosts(p.hosts))
	}
	if s.console != "" {
		head = append(head, "  console    "+s.console)
	}
	if failures := l.failures(); failures != "" {
		head = append(head, "  failures   "+failures)
	}
	var instances, events []string
	for _, i := range p.instances {
		id := i.Name[strings.LastIndex(i.Name, "/")+1:]
		instances = append(instances, fmt.Sprintf("  %-20s %-20s %-13s %s", id, i.State, i.Health, strings.Join(i.Addresses, ",")))
	}
	for _, e := range o.latest(height) {
		events = append(events, "  "+eventLine(e))
	}
	text := strings.Join(fit(head, instances, events, width, height), "\n") + "\n"
	if os.Getenv("NO_COLOR") == "" {
		text = colors.Replace(text)
	}
	io.WriteString(s.out, "\x1b[H\x1b[2J"+text)
}

var colors = strings.NewReplacer(
	"IN_SERVICE", "\x1b[32mIN_SERVICE\x1b[0m", "UNHEALTHY", "\x1b[31mUNHEALTHY\x1b[0m", "(none)", "\x1b[31m(none)\x1b[0m",
)

// eventsKept is the number of lines that instances leave to events.
const eventsKept = 4

// fit returns the lines of a picture that fits the terminal: all of the head, as many instances as leave room for some
// events, and the latest events. The last line of the terminal is for the cursor.
func fit(head, instances, events []string, width, height int) []string {
	room := height - 1 - len(head) - 2 // two empty lines
	if most := max(room-eventsKept, 1); len(instances) > most {
		more := fmt.Sprintf("  and %d more", len(instances)-most+1)
		instances = append(instances[:most-1:most-1], more)
	}
	events = events[max(0, len(events)-max(room-len(instances), 0)):]
	lines := slices.Concat(head, []string{""}, instances, []string{""}, events)
	for i, line := range lines {
		if characters := []rune(line); len(characters) > width {
			lines[i] = string(characters[:width-1]) + "…"
		}
	}
	return lines
}

func (s *screen) plain(p picture, o *observer, l *load) {
	for _, e := range o.latest(1 << 20) {
		if e.Index > s.seen {
			s.seen = e.Index
			fmt.Fprintf(s.out, "         %s\n", eventLine(e))
		}
	}
	line := fmt.Sprintf("leader %-3s desired %d  in service %d  pending %d  leaving %d", p.leader, p.group.GetDesiredCapacity(), p.group.GetCounts().GetInService(),
		p.group.GetCounts().GetInitial()+p.group.GetCounts().GetPending(), p.group.GetCounts().GetTerminating())
	if p.hosts != nil {
		line += "   hosts: " + describeHosts(p.hosts)
	}
	if line == s.lastLine {
		return
	}
	s.lastLine = line
	fmt.Fprintf(s.out, "%6.1fs  %s   %d sent, %d failed\n", time.Since(s.start).Seconds(), line, l.sent.Load(), l.failed.Load())
}

func eventLine(e *pb.Event) string {
	text := e.Message
	if e.Type == pb.Event_INSTANCE_STATE {
		text = e.State.String() + "  " + text
	}
	if about := cmp.Or(e.Instance, e.Subject); about != "" {
		text = about + "  " + text
	}
	at := e.Time.AsTime()
	text = strings.ReplaceAll(text, at.Format("2006-01-02T"), "") // the lines are narrow, and the demo is short
	return fmt.Sprintf("%s  %-20s %s", at.Format("15:04:05.000"), e.Type, text)
}
