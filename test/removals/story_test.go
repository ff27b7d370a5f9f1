package removals

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// epilogue is how long a story goes on after its last line, once its instance has ended.
const epilogue = 10 * time.Minute

// transcript is the text of a story.
type transcript struct {
	out      strings.Builder
	start    autoscaling.Time // 0: the story has not started
	lastLine autoscaling.Time
	seen     uint64            // the last event that was told
	values   map[string]string // the last that were told, by topic
	launches int
	// watch tells the values that only this cause has. It may be nil.
	watch func()
}

// tell returns what follows the heading of a cell. With isLate, the hold begins while the replacement launches.
func tell(c cause, h hold, isLate bool) string {
	w := &world{World: controltest.New()}
	w.values = map[string]string{}
	if err := w.setUp(c, h); err != nil {
		return fmt.Sprintf(": cannot exist: %v\n", err)
	}
	w.start = w.Now
	w.seen = w.View().LastEvent()
	w.say("%s is %s", w.held.ID, w.instance().State)
	if !isLate {
		h.begin(w)
		w.settle()
	}
	c.begin(w)
	for end := w.Now.Add(cmp.Or(h.horizon, 150*time.Minute)); w.Now < end && !w.isOver(); w.Advance(w.tick()) {
		w.fireTimers()
		w.settle()
		if w.eachTick != nil {
			w.eachTick()
			w.settle()
		}
		w.observe()
		if isLate && w.isBeingReplaced() {
			isLate = false
			h.begin(w)
			w.settle()
			w.observe()
		}
	}
	if isLate {
		return ": cannot exist: no replacement launches while the instance stays\n"
	}
	w.addLine("the story ends with %s %s; launches: %d", w.held.ID, w.instance().State, w.launches)
	return "\n" + w.out.String()
}

func (w *world) isOver() bool {
	return w.instance().State.Final() && w.Now.Sub(w.lastLine) >= epilogue
}

// tick returns the time until the next pass.
func (w *world) tick() time.Duration {
	const long = 30 * time.Minute
	age := w.Now.Sub(w.start)
	if age < 150*time.Minute || w.Now.Sub(w.lastLine) < epilogue {
		return time.Minute
	}
	return long - age%long
}

func (w *world) isBeingReplaced() bool {
	return w.stays() && slices.ContainsFunc(w.instances("web"), func(i *autoscaling.Instance) bool {
		return i.State == autoscaling.Pending && i.Replaces == w.held.ID
	})
}

// act tells and makes a request. It reports whether that was accepted.
func (w *world) act(what string, request func(*fsm.Tx) error) bool {
	w.say("> %s", what)
	err := w.Do(request)
	if err != nil {
		w.say("refused: %v", err)
	}
	return err == nil
}

// say adds a line, after those of the events before it.
func (w *world) say(format string, args ...any) {
	if w.start != 0 {
		w.tellEvents()
		w.addLine(format, args...)
	}
}

var (
	idZeros   = regexp.MustCompile(`\b([a-z])-0{8,}`)
	timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)
)

func (w *world) addLine(format string, args ...any) {
	line := idZeros.ReplaceAllString(fmt.Sprintf(format, args...), "$1")
	line = timestamp.ReplaceAllStringFunc(line, func(text string) string {
		at, _ := time.Parse(time.RFC3339, text)
		return "[" + clock(at.Sub(time.UnixMicro(int64(w.start))).Round(time.Minute)) + "]"
	})
	fmt.Fprintf(&w.out, "%7s %s\n", clock(w.Now.Sub(w.start)), line)
	w.lastLine = w.Now
}

// clock returns a time of the story in hours and minutes.
func clock(d time.Duration) string {
	if d < 0 {
		return "-" + clock(-d)
	}
	return fmt.Sprintf("%d:%02d", d/time.Hour, d%time.Hour/time.Minute)
}

func (w *world) tellEvents() {
	for e := range w.View().Events(w.seen) {
		isHeld := e.Instance == w.held.ID
		isState := e.Type == autoscaling.EventInstanceState
		switch {
		case isHeld && isState && !slices.Contains(passingStates, e.State):
			w.addLine("%s", join(string(e.Instance)+" "+e.State.String(), e.Message.String()))
		case isHeld && e.Step == autoscaling.StepStop && e.Message != "":
			w.addLine("%s: %s", e.Instance, e.Message)
		case isState && e.State == autoscaling.Initial && !e.Instance.IsJob():
			w.launches++
			w.addLine("launch of %s in %s", e.Instance, e.GroupID)
		}
	}
	w.seen = w.View().LastEvent()
}

// passingStates follow from the state before them, since no story has a hook.
var passingStates = []autoscaling.InstanceState{autoscaling.TerminatingWait, autoscaling.TerminatingProceed}

// join joins the parts that are not empty.
func join(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ": ")
}

// track tells a value if it has changed.
func (w *world) track(topic, value string) {
	if w.values[topic] != value {
		w.values[topic] = value
		w.say("%s: %s", topic, cmp.Or(value, "-"))
	}
}

func (w *world) observe() {
	w.tellEvents()
	g := w.Group("web")
	var conditions []string
	for _, c := range g.Conditions {
		conditions = append(conditions, join(string(c.Type), c.Reason, c.Message.String()))
	}
	w.track("condition", strings.Join(conditions, "; "))
	if f := g.Refresh; f != nil && !namesLaunchStep(f) {
		w.track("refresh", join(fmt.Sprintf("%s, %d skipped", f.State, f.Skipped), f.Progress.String()))
	}
	if g.State != autoscaling.GroupActive {
		w.track("group", string(g.State))
	}
	for _, j := range slices.AppendSeq(slices.Collect(w.View().Jobs(g.UID)), w.View().FinalJobs(g.UID)) {
		if !j.IsBackup() {
			w.track("job", join(fmt.Sprintf("%s in %s", j.JobState(), cmp.Or(j.Job.Instance, "no instance")), j.Job.Reason.String()))
		}
	}
	if w.stays() {
		w.track("new protection", w.tryProtection())
		w.track("renewal", w.tryRenewal())
	}
	if w.watch != nil {
		w.watch()
	}
}

// namesLaunchStep reports whether the progress only details the wait for a launch, which the story has told.
func namesLaunchStep(f *autoscaling.RefreshStatus) bool {
	return strings.HasSuffix(f.Progress.String(), "which is PENDING at step CREATE")
}

var errDryRun = errors.New("dry run")

// tryProtection returns why the held instance could not protect its next task now, or "". It changes nothing.
func (w *world) tryProtection() string {
	return w.tryRequests(w.ownProtection(0), w.ownProtection(time.Hour))
}

// tryRenewal returns why the held instance could not extend its own protection now, or "". It changes nothing.
func (w *world) tryRenewal() string {
	if w.instance().SelfProtectedUntil == autoscaling.Never {
		return ""
	}
	return w.tryRequests(w.ownProtection(3 * time.Hour))
}

// tryRequests makes the requests in a transaction that it discards, and returns the refusal of the last one.
func (w *world) tryRequests(requests ...control.SetInstanceProtectionRequest) (refusal string) {
	w.Do(func(tx *fsm.Tx) error {
		var err error
		for _, req := range requests {
			_, err = w.Ops.SetInstanceProtection(tx, req)
		}
		if err != nil {
			refusal = "refused: " + err.Error()
		}
		return errDryRun
	})
	return refusal
}
