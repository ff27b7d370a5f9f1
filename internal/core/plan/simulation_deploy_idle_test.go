package plan_test

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// move parks or resumes a machine. One in another state stays as it is.
func (c *cloud) move(epoch uint64, id string, from, to providers.MachineState) (providers.Machine, error) {
	if err := c.fence(id, epoch); err != nil {
		return providers.Machine{}, err
	}
	m := c.machines[id]
	switch {
	case c.graves[id]:
		return providers.Machine{}, providers.Errorf(providers.StaleEpoch, "%s was removed", id)
	case m == nil:
		return providers.Machine{}, providers.Errorf(providers.NotFound, "there is no %s", id)
	case m.State == from:
		m.State = to
	}
	return *m, nil
}

// idleSpec draws a group's warm pool, and whether it scales to zero.
func (d *deploys) idleSpec(spec *autoscaling.GroupSpec) {
	if !d.idles {
		return
	}
	spec.WarmPool = &autoscaling.WarmPoolSpec{
		Size: d.rng.Int32N(4), Mode: pick(d, autoscaling.ParkPaused, autoscaling.ParkStopped), Reuse: d.oneIn(2),
	}
	if spec.ScaleToZero = nil; len(spec.Balancers) > 0 && d.oneIn(2) {
		spec.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: autoscaling.DefaultHoldTimeout}
	}
}

// probe answers the service's own probes.
func (d *deploys) probe(instances []*autoscaling.Instance) {
	for _, i := range instances {
		m := d.cloud.machines[string(i.ID)]
		r := reports.Health{Group: i.Group, Instance: i.ID, Healthy: m != nil && m.State == providers.MachineRunning && !d.sick[m.Instance]}
		d.leader.facts = append(d.leader.facts, queued{fact: func(tx *fsm.Tx) { reports.RecordProbe(tx, r) }})
	}
}

// sleepOrWake is what the scheduler does when a group has been idle, or a request is held for it.
func (d *deploys) sleepOrWake(g *autoscaling.Group) {
	switch {
	case g.IsAsleep():
		if d.oneIn(2) && d.do(g.ID+": wake", func(tx *fsm.Tx) error { d.ops.Wake(tx, g.UID); return nil }) {
			d.seen["woken"]++
		}
	case d.do(g.ID+": sleep", func(tx *fsm.Tx) error { d.ops.Sleep(tx, g.UID, g.Generation); return nil }):
		if d.seen["slept"]++; g.Refresh.Runs() {
			d.fail("%s fell asleep during a refresh", g.ID)
		}
	}
}

// hookRun is a hook that has held an instance.
type hookRun struct {
	instance autoscaling.InstanceID
	hook     string
}

// checkWarm checks a change of the instances that are in the group's warm pool, or were in it.
func (d *deploys) checkWarm(was, is fsm.View, g *autoscaling.Group) {
	capacity, warm, launched := int32(0), int32(0), false
	for i := range is.Instances(g.UID) {
		old := was.Instance(g.UID, i.ID)
		if i.Warm {
			warm++
			launched = launched || old == nil
		} else if i.State.Counted() {
			capacity += i.Capacity()
		}
		if old != nil && old.State != i.State {
			d.checkWarmHooks(g, old, i)
			d.checkWarmMove(g, old, i)
		}
	}
	switch c := is.Counts(g.UID); {
	case c.Capacity != capacity:
		d.fail("%s counts a capacity of %d, and has %d outside its warm pool", g.ID, c.Capacity, capacity)
	case launched && (warm > 2*g.WarmPool.Size || c.Warm > min(g.WarmPool.Size, g.Max-g.Desired)):
		d.fail("%s has launched for a pool of %d, and has %d warm instances, of which %d stay", g.ID, g.WarmPool.Size, warm, c.Warm)
	case was.Group(g.UID).IsAsleep() && g.Desired == 1 && g.Refresh.Is(autoscaling.RefreshCanary):
		d.seen["woken for a refresh"]++
	}
}

func (d *deploys) checkWarmMove(g *autoscaling.Group, old, i *autoscaling.Instance) {
	switch {
	case old.State == autoscaling.InService && i.State == autoscaling.Parking:
		d.seen["reused"]++
	case old.Warm && !i.Warm:
		if d.seen["resumed"]++; g.Refresh.Runs() {
			d.seen["resumed in a refresh"]++
		}
		if launch := versions.MatchVersion(d.view().Reader, assess.ConfigurationOf(d.view().Reader, g).Digest); !launch.Matches(i) {
			d.fail("%s was resumed, and lacks the launch version", i.ID)
		}
	case i.State == autoscaling.Warmed:
		if _, in := d.pool.targets[string(i.ID)]; in && !gaveUpDrain(i) {
			d.fail("%s is parked, and in the balancer's pool", i.ID)
		}
	}
}

// checkWarmHooks checks that launch hooks hold an instance once, before it is parked for the first time, and terminate
// hooks only when it is deleted.
func (d *deploys) checkWarmHooks(g *autoscaling.Group, old, i *autoscaling.Instance) {
	switch {
	case i.State == autoscaling.PendingWait && !i.Served:
		for _, w := range i.Waits {
			run := hookRun{i.ID, w.Hook}
			if w.Open() && (d.hooksRun[run] || i.Resumed()) {
				d.fail("launch hook %s holds %s again", w.Hook, i.ID)
			}
			d.hooksRun[run] = true
		}
	case i.State == autoscaling.Parking && !i.Served:
		for h := range d.view().LifecycleHooks(g.UID) {
			if h.Transition != autoscaling.TransitionLaunching || h.CreateTime >= i.CreateTime {
				continue
			}
			if d.seen["launch hook before parking"]++; !d.hooksRun[hookRun{i.ID, h.ID}] {
				d.fail("%s is parked, and launch hook %s has not run", i.ID, h.ID)
			}
		}
	case old.State == autoscaling.TerminatingWait && (i.State == autoscaling.Parking || i.State == autoscaling.Warmed):
		d.fail("%s is %s after its terminate hooks", i.ID, i.State)
	case old.State == autoscaling.Warmed && i.State.LeavingForGood() && !d.faulty:
		for h := range d.view().LifecycleHooks(g.UID) {
			if h.Transition != autoscaling.TransitionTerminating {
				continue
			}
			if d.seen["terminate hook of a parked instance"]++; i.State != autoscaling.TerminatingWait && !i.Stopped {
				d.fail("%s is deleted without terminate hook %s", i.ID, h.ID)
			}
		}
	}
}

// pendingInPool returns how the group's warm pool differs from what it should be; "": it does not.
func (d *deploys) pendingInPool(g *autoscaling.Group) string {
	r := d.view().Reader
	version, want, parked := assess.ConfigurationOf(r, g), int32(0), int32(0)
	if g.HasWarmPool() {
		want = min(g.WarmPool.Size, (g.Max-g.Desired)/assess.Lightest(version))
	}
	launch := versions.MatchVersion(r, version.Digest)
	for i := range r.WarmInstances(g.UID) {
		if m := d.cloud.machines[string(i.ID)]; m == nil || m.State != providers.MachineParked || !launch.Matches(i) {
			return fmt.Sprintf("%s is warm, but is not parked or lacks the launch version", i.ID)
		}
		parked++
	}
	if parked != want {
		return fmt.Sprintf("%s has %d parked instances, and wants %d", g.ID, parked, want)
	}
	if want > 0 {
		d.seen["pool full"]++
	}
	return ""
}
