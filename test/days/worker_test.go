package days

import (
	"fmt"
	"path"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	exitKilled     = 137
	exitTerminated = 143
	protectionTime = 30 * time.Minute
)

// program is how all versions of a seed's worker behave.
type program struct {
	finishesOnSignal bool
	maxTasks         int  // after which it exits with 0; 0: no limit
	protects         bool // before each task
	renews           bool // it ends its protection only when the queue is empty
	hasCheck         bool // like the HEALTHCHECK of an image
	countsRunning    bool // the queue's metric includes the tasks that run
	startSeconds     int
	lingers          bool // after its signal it takes no task, but does not exit
	fallsSilent      bool // after its signal its busy check fails
}

func drawProgram(r dice) program {
	return program{
		finishesOnSignal: !r.oneIn(3), maxTasks: pick(r, 0, 0, 0, 3, 10), protects: r.oneIn(2), renews: r.oneIn(2),
		hasCheck: !r.oneIn(3), countsRunning: r.oneIn(2), startSeconds: pick(r, 0, 20, 120),
	}
}

func (p program) startTime() time.Duration { return time.Duration(p.startSeconds) * time.Second }

// flaw is what a version, or a single machine, does after its start.
type flaw string

const (
	works   flaw = "works"
	hangs   flaw = "hangs at its start"
	crashes flaw = "crashes at its start"
	quits   flaw = "exits with 0 at its start"
)

// worker is a machine with the program on it.
type worker struct {
	id, token string
	version   int
	flaw      flaw
	machine   providers.Machine
	exited    chan struct{}

	started        time.Time
	isWarm         bool // as AS_WARM_FILE says
	isSignaled     bool
	signalTime     time.Time
	hasSignalMark  bool          // the provider's record of Signal
	task           time.Duration // 0: it is idle
	taskEnd        time.Time
	tasksDone      int
	protectedUntil time.Time
	owesRelease    bool      // also after protectedUntil, since time without a leader does not count for the server
	retryTime      time.Time // after a refused protection

	history
	autoWaits
}

func (w *worker) runs() bool        { return w.machine.State == providers.MachineRunning }
func (w *worker) isBusy() bool      { return w.task > 0 }
func (w *worker) isProtected() bool { return w.runs() && isAhead(w.protectedUntil) }

// taskAge returns for how long the worker has had its task; 0: it is idle.
func (w *worker) taskAge() time.Duration {
	if !w.isBusy() {
		return 0
	}
	return w.task - time.Until(w.taskEnd)
}

func (d *days) startWorker(w *worker) {
	if w.machine.State != providers.MachineCreated {
		return
	}
	w.machine.State = providers.MachineRunning
	w.started = time.Now()
	w.flaw = d.flaws[w.version]
	w.hooksAtStart = d.files.hooks
	if d.program.hasCheck && w.flaw != failsItsJob {
		w.machine.Check = providers.CheckStarting
	}
	if w.flaw == crashes || w.flaw == quits {
		time.AfterFunc(500*time.Millisecond, func() {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.exitEarly(w)
		})
	}
}

// exitEarly ends a program that does not get beyond its start.
func (d *days) exitEarly(w *worker) {
	if !w.runs() {
		return
	}
	switch w.flaw {
	case quits:
		d.exit(w, 0)
	case crashes:
		d.exit(w, 1)
	default:
	}
}

// work is one tick of a worker. Its machine may be stopped during each call to the API.
func (d *days) work(w *worker) {
	d.exitEarly(w) // it may have been parked meanwhile
	if !w.runs() || w.flaw != works {
		return
	}
	if d.nextLaunchHangs && w.machine.Check == providers.CheckStarting {
		d.nextLaunchHangs = false
		w.flaw = hangs
		d.logf("%s hangs", w.id)
		return
	}
	if time.Since(w.started) < d.program.startTime() {
		return
	}
	d.runCheck(w)
	if w.isBusy() && w.state == pb.Instance_PENDING_WAIT { // the wait has opened after it took a task
		d.completeHooks(w)
	}
	if w.isBusy() {
		if isAhead(w.taskEnd) {
			return
		}
		d.finishTask(w)
	}
	d.completeHooks(w)
	d.completeJobsHooks(w)
	isReady := w.machine.Check != providers.CheckStarting && !w.isWarm && !w.isSignaled
	wantsTask := isReady && w.state != pb.Instance_TERMINATING_WAIT && len(*d.backlogOf(w)) > 0
	keepsProtection := wantsTask && d.program.renews && !isAhead(w.retryTime)
	if w.runs() && w.owesRelease && !keepsProtection {
		d.setProtection(w, false)
	}
	if wantsTask {
		d.takeTask(w)
	}
}

func (d *days) runCheck(w *worker) {
	if !d.program.hasCheck {
		return
	}
	result := providers.CheckPassing
	if isAhead(d.trouble.end) {
		if w.machine.Check == providers.CheckStarting {
			return
		}
		result = providers.CheckFailing
	}
	if result != w.machine.Check {
		w.machine.Check = result
		d.watchers[w.machine.Host]()
	}
}

func (d *days) takeTask(w *worker) {
	if !w.runs() || isAhead(w.retryTime) {
		return
	}
	if d.program.protects && !d.setProtection(w, true) {
		w.retryTime = time.Now().Add(30 * time.Second)
		return
	}
	if !w.runs() {
		return
	}
	backlog := d.backlogOf(w)
	w.task = (*backlog)[0]
	w.taskEnd = time.Now().Add(w.task - tick/2)
	*backlog = (*backlog)[1:]
}

func (d *days) finishTask(w *worker) {
	w.task = 0
	w.tasksDone++
	d.queue.done++
	obeys := w.isSignaled && !d.program.lingers
	if obeys || w.tasksDone == d.program.maxTasks {
		d.noteFinish(w)
		d.exit(w, 0)
	}
}

// cutTask returns a worker's task to the queue.
func (d *days) cutTask(w *worker) {
	if !w.isBusy() {
		return
	}
	d.logf("%s loses its task", w.id)
	d.checkCutTask(w)
	backlog := d.backlogOf(w)
	*backlog = append(*backlog, w.task)
	d.queue.cut++
	w.task = 0
}

func (d *days) setProtection(w *worker, isOn bool) bool {
	request := &pb.SetInstanceProtectionRequest{Parent: groupName, Instances: []string{w.id}, Protected: isOn}
	if isOn {
		request.ExpireAfter = durationpb.New(protectionTime)
	}
	_, err := callAs(d, w.token, pb.NewInstanceServiceClient(d).SetInstanceProtection, request)
	if err != nil {
		d.logRefusal(w, err)
		return false
	}
	w.owesRelease = isOn
	w.protectedUntil = time.Now().Add(request.GetExpireAfter().AsDuration())
	return true
}

// completeHooks completes the hooks that the last observation has shown, which stands in for their notifications.
func (d *days) completeHooks(w *worker) {
	for _, wait := range w.openWaits {
		hook := path.Base(wait.GetHook())
		if !w.runs() || d.leader == nil {
			return
		}
		w.completed = append(w.completed, hook)
		request := &pb.CompleteLifecycleActionRequest{Parent: groupName, Instance: w.id, Hook: hook, Result: pb.LifecycleHook_CONTINUE}
		if _, err := callAs(d, w.token, pb.NewLifecycleHookServiceClient(d).CompleteLifecycleAction, request); err != nil {
			d.logRefusal(w, err)
		}
	}
}

// signal is SIGTERM.
func (d *days) signal(w *worker) {
	if w.runs() && w.hasSignalMark {
		d.breakf(tasks, "%s gets a second signal", w.id)
	}
	if w.runs() && !w.isSignaled {
		d.checkVictim(w)
		w.isSignaled = true
		w.signalTime = time.Now()
		d.checkHooksAtStop(w)
	}
	finishes := w.isBusy() && d.program.finishesOnSignal
	lingers := w.runs() && d.program.lingers
	if !finishes && !lingers {
		d.exit(w, exitTerminated)
	}
}

func (d *days) exit(w *worker, code int32) {
	if w.machine.State == providers.MachineStopped {
		return
	}
	if code == exitKilled && w.runs() {
		d.checkKill(w)
	}
	d.cutTask(w)
	d.logf("%s (v%d) exits with %d", w.id, w.version, code)
	w.machine.State = providers.MachineStopped
	w.machine.Exit = providers.Exit{Known: true, Code: code}
	w.machine.Message = fmt.Sprint("exit status ", code)
	close(w.exited)
	d.endCommands(w.id)
	d.watchers[w.machine.Host]()
}
