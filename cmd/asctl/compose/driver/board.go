package driver

import (
	"bytes"
	"cmp"
	"io"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
)

// serviceBoard shows an apply as one line for each service. A nil board shows nothing.
type serviceBoard struct {
	lines *output.Board
	mask  func(string) string
}

// wantsBoard reports whether a person watches an apply, and has not asked for its details.
func wantsBoard(c *app.App, isVerbose bool) bool {
	wantsDetails := isVerbose || c.Flags.FormatGiven || c.Flags.DryRun
	canRedraw := c.OutTerminal && c.ErrTerminal && c.Env("TERM") != "dumb"
	return canRedraw && !wantsDetails
}

// openBoard puts the board below all that the command prints from now on.
func (p *project) openBoard() {
	lines := &output.Board{Out: p.Err, Width: p.Width}
	for _, s := range p.model.Services {
		lines.Names = append(lines.Names, s.Name)
	}
	p.board = &serviceBoard{lines: lines}
	p.Out = lines.Above(p.Out)
	p.Err = lines.Above(p.Err)
	p.OmitsWrites = true
}

// set masks the state before it is cut to the line, since a part of a credential would not be recognized.
func (b *serviceBoard) set(service, state string) (fits bool) {
	return b != nil && b.lines.Set(service, b.mask(state))
}

func (b *serviceBoard) done() {
	if b != nil {
		b.lines.Done()
	}
}

// showState says what a service is doing: on the board, or else in a line of its own.
func (p *project) showState(service, state string) {
	if p.board == nil {
		p.Note("%s: %s", service, state)
	}
	p.board.set(service, state)
}

// state returns how far a service is that is followed.
func (t *turn) state() string {
	switch p := t.progress; {
	case p.Ready && t.Once:
		return t.change() + ", completed"
	case p.Ready:
		return t.change() + ", ready"
	case t.Once && p.Job != "":
		return cmp.Or(p.JobDelay, "running as job "+p.Job)
	case t.Once && p.AwaitsJob:
		return cmp.Or(p.JobDelay, "starting")
	default:
		return cmp.Or(p.Summary, p.Reason, "starting")
	}
}

// change returns what the command does to the service.
func (t *turn) change() string {
	switch {
	case t.IsNew():
		return "created"
	case t.changes:
		return "updated"
	}
	return "unchanged"
}

// showQueued gives each service its line before the first turn.
func (q *sequence) showQueued() {
	for _, t := range q.turns {
		var needed []string
		for _, d := range t.DependsOn {
			needed = append(needed, q.turn(d.ID).Name)
		}
		q.board.set(t.Name, "waiting for "+cmp.Or(strings.Join(needed, ", "), "its turn"))
	}
}

// watchBuild returns where the quoted output of a build goes, and what to call with its result. The board shows only
// the newest line, and all of them after a failure.
func (p *project) watchBuild(services []string) (_ io.Writer, end func(error)) {
	if p.board == nil {
		p.Note("building %s", strings.Join(services, ", "))
		return p.Err, func(error) {}
	}
	log := &buildLog{project: p}
	log.show("building")
	return log, func(err error) {
		if err == nil {
			log.show("built")
			return
		}
		log.show("not built")
		_, _ = log.text.WriteTo(p.Err)
	}
}

// buildLog keeps the output of a build. Each write is one quoted line.
type buildLog struct {
	project *project
	text    bytes.Buffer
}

func (l *buildLog) Write(line []byte) (int, error) {
	step := strings.TrimPrefix(l.project.board.mask(string(line)), quotedLine)
	if strings.TrimSpace(step) != "" {
		l.show("building: " + step)
	}
	return l.text.Write(line)
}

func (l *buildLog) show(state string) {
	for _, s := range l.project.model.Builds() {
		l.project.board.set(s.Name, state)
	}
}
