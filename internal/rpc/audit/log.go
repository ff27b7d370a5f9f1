// Package audit keeps a record of who changed what: a line of JSON for each change that callers ask for, and for each
// call that is denied. Every node writes about the calls that it decides, to a file of its own.
//
// One goroutine writes, so that a slow disk holds up no call unless the record is required. Then room for the line is
// reserved before the change is made: a full disk refuses the call and never leaves a change without its line.
package audit

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
)

// Settings say where and how the log is written. Without a file there is none.
type Settings struct {
	File string
	// Required refuses calls whose line cannot be written.
	Required   bool
	MaxSizeMiB int // of a file; then another one is begun
	Keep       int // older files
}

// waiting bounds the lines that wait for the disk.
const waiting = 4096

// Log is the audit log of a node. A nil Log records nothing.
type Log struct {
	node     string
	settings Settings
	log      hclog.Logger
	jobs     chan job
	stopped  chan struct{}
	changed  chan chan struct{} // has the channel that is closed after the next write
	problem  atomic.Pointer[string]
	lines    *prometheus.CounterVec
}

// job asks the writing goroutine to reserve room for a line, to give that back, or to write a line.
type job struct {
	line     []byte          // nil: reserve or give back
	reserved bool            // room for the line is reserved
	done     chan error      // nil: nothing waits for it
	gone     <-chan struct{} // closed when the caller that reserves no longer waits
}

// New returns the log, or nil if the settings have no file. It writes while Run runs.
func New(node string, s Settings, log hclog.Logger, r prometheus.Registerer) *Log {
	if s.File == "" {
		return nil
	}
	l := &Log{
		node: node, settings: s, log: log, jobs: make(chan job, waiting), stopped: make(chan struct{}), changed: make(chan chan struct{}, 1),
		lines: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "autoscaling_audit_lines_total", Help: "Lines of the audit log by result: written or lost.",
		}, []string{"result"}),
	}
	l.changed <- make(chan struct{})
	r.MustRegister(l.lines)
	return l
}

// errStopped is the refusal of a node that stops.
var errStopped = errors.New("the node is stopping")

// Problem returns why lines cannot be written, or "".
func (l *Log) Problem() string {
	if l == nil {
		return ""
	}
	if p := l.problem.Load(); p != nil {
		return *p
	}
	return ""
}

// Reserve makes sure that the line of a change can be written. After it has returned nil, Write or Release must follow.
// Only a required log can return an error.
func (l *Log) Reserve(ctx context.Context) error {
	if l == nil || !l.settings.Required {
		return nil
	}
	done := make(chan error) // without a buffer: room for a caller that has gone is given back
	select {
	case l.jobs <- job{done: done, gone: ctx.Done()}:
	case <-ctx.Done():
		return ctx.Err()
	case <-l.stopped:
		return errStopped
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-l.stopped:
		return errStopped
	}
}

// Release gives back what Reserve has reserved.
func (l *Log) Release() {
	if l == nil || !l.settings.Required {
		return
	}
	select {
	case l.jobs <- job{reserved: true}:
	case <-l.stopped:
	}
}

// Write writes the line of a change, for which Reserve was called. If the log is required, Write returns after it was
// written.
func (l *Log) Write(e Entry) {
	if l == nil {
		return
	}
	if !l.settings.Required {
		l.Note(e)
		return
	}
	done := make(chan error, 1)
	select {
	case l.jobs <- job{line: l.line(e), reserved: true, done: done}:
	case <-l.stopped:
		return
	}
	select {
	case <-done:
	case <-l.stopped:
	}
}

// Note writes the line of a call that changed nothing. It does not wait for the disk: if too many lines do, this one is lost.
func (l *Log) Note(e Entry) {
	if l == nil {
		return
	}
	select {
	case l.jobs <- job{line: l.line(e)}:
	default:
		l.lines.WithLabelValues("lost").Inc()
		l.report(errors.New("the disk is too slow; lines are lost"))
	}
}

// line completes the entry and returns its line.
func (l *Log) line(e Entry) []byte {
	e.Time, e.Node = time.Now().UTC(), l.node
	return e.line()
}

// Run writes until ctx ends, and then what is left.
func (l *Log) Run(ctx context.Context) error {
	f := &file{path: l.settings.File, maxSize: int64(l.settings.MaxSizeMiB) << 20, keep: l.settings.Keep}
	defer close(l.stopped)
	for {
		select {
		case j := <-l.jobs:
			l.work(f, j)
			continue
		case <-ctx.Done():
		}
		for len(l.jobs) > 0 {
			l.work(f, <-l.jobs)
		}
		return f.close()
	}
}

// maxBatch bounds the bytes that are written at once.
const maxBatch = 256 << 10

// work does a job, and writes the lines of those that follow it at once.
func (l *Log) work(f *file, j job) {
	var lines []byte
	var written []job
	for {
		switch {
		case j.line != nil:
			lines, written = append(lines, j.line...), append(written, j)
		case j.reserved:
			f.promised--
		default:
			err := f.promise()
			l.report(err)
			select {
			case j.done <- err:
			case <-j.gone:
				if err == nil {
					f.promised--
				}
			}
		}
		if len(l.jobs) == 0 || len(lines) >= maxBatch {
			break
		}
		j = <-l.jobs
	}
	if len(written) > 0 {
		l.write(f, lines, written)
	}
}

func (l *Log) write(f *file, lines []byte, written []job) {
	problem := f.prepare()
	err := problem
	if f.open != nil { // a full file is used further while there cannot be another one
		if f.promised > 0 {
			if full := f.allocate(int64(len(lines)) + f.promised*maxLine); full != nil {
				lines, written = l.onlyReserved(written, full)
			}
		}
		err = f.write(lines)
	}
	if problem = cmp.Or(err, problem); problem != nil || !l.settings.Required { // reserved room says nothing about more
		l.report(problem)
	}
	result := "written"
	if err != nil {
		result = "lost"
	}
	l.lines.WithLabelValues(result).Add(float64(len(written)))
	for _, j := range written {
		if j.reserved {
			f.promised--
		}
		if j.done != nil {
			j.done <- err
		}
	}
	next := make(chan struct{})
	close(<-l.changed)
	l.changed <- next
}

// onlyReserved drops the lines for which no room was reserved: on a full disk, they would take it from the others.
func (l *Log) onlyReserved(jobs []job, reason error) (lines []byte, reserved []job) {
	for _, j := range jobs {
		if j.reserved {
			lines, reserved = append(lines, j.line...), append(reserved, j)
		}
	}
	if lost := len(jobs) - len(reserved); lost > 0 {
		l.lines.WithLabelValues("lost").Add(float64(lost))
		l.report(reason)
	}
	return lines, reserved
}

// report remembers whether the last line could be written, and logs when that changes.
func (l *Log) report(err error) {
	was := l.Problem()
	switch {
	case err == nil && was != "":
		l.problem.Store(nil)
		l.log.Info("audit log is written again")
	case err != nil:
		text := err.Error()
		l.problem.Store(&text)
		if was == "" {
			l.log.Error("audit log cannot be written", "required", l.settings.Required, "error", err)
		}
	}
}
