package days

import (
	"path"
	"slices"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkHooks judges G5 at an observation. It sees each wait, since a worker completes only those that were observed.
func (d *days) checkHooks(w *worker) {
	wasHeld := w.wasHeldAtTermination()
	for _, wait := range w.openWaits {
		hook := path.Base(wait.GetHook())
		if slices.Contains(w.awaited, hook) {
			continue
		}
		w.awaited = append(w.awaited, hook)
		if !slices.Contains(d.files.hooks, hook) {
			d.breakf(hooks, "%s waits for the hook %s, which the files do not have", w.id, hook)
		}
	}
	if !wasHeld && w.wasHeldAtTermination() {
		d.checkTerminatingHooks(w)
	}
	isThrough := w.state == pb.Instance_IN_SERVICE || w.state == pb.Instance_WARMED
	if !isThrough || w.hasLaunched {
		return
	}
	w.hasLaunched = true
	isRequired := slices.Contains(w.hooksAtStart, launchHook) && slices.Contains(d.files.hooks, launchHook)
	if isRequired && !slices.Contains(w.completed, launchHook) {
		d.breakf(hooks, "%s has launched without the hook %s", w.id, launchHook)
	}
}

// checkHooksAtStop judges G5 when a machine that runs gets its stop signal.
func (d *days) checkHooksAtStop(w *worker) {
	isBeforeLaunchHooksEnd := w.state < pb.Instance_PENDING_PROCEED
	if isBeforeLaunchHooksEnd {
		return
	}
	if !w.wasHeldAtTermination() && !w.isHeldAtEnd {
		if w.hasLaunched { // a failed launch needs none
			d.checkTerminatingHooks(w)
		}
		return
	}
	for _, wait := range w.openWaits {
		hook := path.Base(wait.GetHook())
		if !slices.Contains(w.completed, hook) && time.Until(wait.GetDeadline().AsTime()) > time.Second {
			d.breakf(hooks, "%s is stopped while the hook %s holds it", w.id, hook)
		}
	}
}

func (d *days) checkTerminatingHooks(w *worker) {
	for _, hook := range d.files.hooks {
		if hook != launchHook && !slices.Contains(w.awaited, hook) {
			d.breakf(hooks, "%s leaves without the hook %s", w.id, hook)
		}
	}
}

func (h *history) wasHeldAtTermination() bool {
	return slices.ContainsFunc(h.awaited, func(hook string) bool { return hook != launchHook })
}
