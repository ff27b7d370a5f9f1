package driver

import (
	"cmp"
	"strings"
	"time"
)

const (
	// longWait is how long a service waits for one reason before that is printed. The default pauses of a deploy are shorter.
	longWait = 40 * time.Second
	// longSilence is how long a log gets no line of a service that advances. CI systems end jobs that print nothing.
	longSilence = 3 * time.Minute
)

// remark is a text about a service, and the time at which it began to hold or was printed.
type remark struct {
	text string
	time time.Time
}

// showProgress updates the line of a service on the board. A reason that the line lacks is printed once it lasts.
func (q *sequence) showProgress(t *turn) {
	state := t.state()
	fits := q.board.set(t.Name, state)
	reason := t.progress.Reason
	isOnBoard := fits && state == reason
	if q.hasLasted(t, reason) && !isOnBoard {
		q.print(t, reason)
	}
}

// tell gives a log the result of a service, its job and its trouble. The ordinary steps of a deploy need --verbose.
func (q *sequence) tell(t *turn) {
	p := t.progress
	isUneventful := !t.changes && t.told.text == "" && t.wait.text == ""
	switch {
	case p.Ready && isUneventful:
	case p.Ready && t.Once:
		q.print(t, "completed")
	case p.Ready:
		q.print(t, "ready")
	case t.Once && p.Job != "":
		q.print(t, strings.TrimSuffix("running as job "+p.Job+": "+p.JobDelay, ": "))
	case t.Once && p.AwaitsJob:
		q.tellWait(t, cmp.Or(p.JobDelay, "starting"))
	case t.told.text == "":
		q.tellWait(t, cmp.Or(p.Reason, "starting"))
	default:
		q.tellWait(t, p.Reason)
	}
}

func (q *sequence) tellWait(t *turn, reason string) {
	isLate := q.hasLasted(t, reason) || q.Now().Sub(t.told.time) >= longSilence
	isTroubled := t.progress.Failing || t.readiness.HasStalled()
	if isLate || isTroubled || q.flags.Verbose {
		q.print(t, reason)
	}
}

// hasLasted records what the service waits for, and reports whether that has been the same for long.
func (q *sequence) hasLasted(t *turn, reason string) bool {
	if t.wait.text != reason {
		t.wait = remark{reason, q.Now()}
	}
	return q.Now().Sub(t.wait.time) >= longWait
}

// print prints a text about the service, unless it is empty or was the last one.
func (q *sequence) print(t *turn, text string) {
	if text != "" && text != t.told.text {
		t.told = remark{text, q.Now()}
		q.Note("%s: %s", t.Name, text)
	}
}
