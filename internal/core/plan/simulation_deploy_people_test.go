package plan_test

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func nameOf(g *autoscaling.Group) control.GroupName {
	return control.GroupName{Namespace: g.Namespace, ID: g.ID}
}

func (d *deploys) addGroup(id string) {
	spec := autoscaling.DefaultGroupSpec()
	spec.Min, spec.Max, spec.Desired = 0, simulatedMax, 1+d.rng.Int32N(6)
	spec.Configuration = autoscaling.ConfigurationRef{ID: "app"}
	spec.Zones = []autoscaling.Zone{{Name: "a"}, {Name: "b"}}
	spec.LaunchTimeout = 30 * time.Second
	spec.NewInstancesProtected = d.oneIn(20)
	if !d.oneIn(4) {
		spec.Balancers = thePools
		if !d.oneIn(3) {
			spec.HealthCheck.Types = append(spec.HealthCheck.Types, autoscaling.HealthBalancer)
		}
	}
	spec.HealthCheck.GracePeriod = 5 * time.Second
	d.keepingSpec(&spec)
	d.rolloutSpec(&spec)
	d.idleSpec(&spec)
	var hooks []control.NewHook
	if d.oneIn(2) {
		hooks = d.someHooks()
	}
	d.create(id, spec, hooks...)
}

func (d *deploys) create(id string, spec autoscaling.GroupSpec, hooks ...control.NewHook) {
	d.do("create "+id, func(tx *fsm.Tx) error {
		_, err := d.ops.CreateGroup(tx, control.CreateGroupRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id}, Spec: spec, DesiredNamed: true, Hooks: hooks,
		})
		if err != nil {
			d.fail("create %s: %v", id, err)
		}
		return nil
	})
}

func (d *deploys) rolloutSpec(spec *autoscaling.GroupSpec) {
	if d.oneIn(3) {
		spec.Maintenance = autoscaling.Maintenance{MinHealthyPercent: pick[int32](d, 50, 75, 100), MaxHealthyPercent: 150}
	}
	spec.Rollout = &autoscaling.Rollout{
		OnChange: !d.oneIn(4), Canaries: pick[int32](d, 1, 1, 2, 3),
		Checkpoints:     pick(d, nil, []int32{50}, []int32{1, 60}, []int32{30, 70, 99}),
		CheckpointDelay: pick(d, 0, 3*time.Second, 8*time.Second), BakeTime: pick(d, 0, 5*time.Second, 10*time.Second),
		RequireApproval: d.oneIn(6), MaxErrorPercent: 5, MaxLatencyFactor: 2, AutoRollback: !d.oneIn(5),
	}
}

type interruption struct {
	name string
	do   func(d *deploys, g *autoscaling.Group) (happened bool)
}

func (d *deploys) interrupt(i interruption, g *autoscaling.Group) {
	if i.do(d, g) && g.Refresh != nil {
		d.seen[i.name+" in "+string(g.Refresh.State)]++
	}
}

// interruptions must each happen in each state of a running refresh.
var interruptions = []interruption{
	{"change of leader", func(d *deploys, _ *autoscaling.Group) bool { d.lead(); return true }},
	{"scaling", (*deploys).scale},
	{"drain", (*deploys).drain},
	{"second apply", func(d *deploys, _ *autoscaling.Group) bool { return d.deployAny() }},
}

// disturb is what people and the world do in a second. They are most likely to interrupt a refresh that has just entered
// a state, since some states are short.
func (d *deploys) disturb() {
	g := d.anyGroup()
	entered := d.entered
	d.entered = false
	switch {
	case entered && (d.oneIn(3) || g.Refresh.Is(autoscaling.RefreshBaking)), d.oneIn(40):
		d.interrupt(pick(d, interruptions...), g)
	case !g.Refresh.Runs() && d.oneIn(12):
		if d.deployAny(); !g.RefreshesOnChange() {
			d.refresh(g, false, d.oneIn(5))
		}
	case g.Refresh.Runs() && g.NeedsApproval() && d.oneIn(8):
		d.verb(g, "continue", d.ops.ContinueRefresh)
	case (g.State == autoscaling.GroupPaused || len(g.Suspended) > 0) && d.oneIn(8):
		d.do(g.ID+": resume", func(tx *fsm.Tx) error { return d.resume(tx, nameOf(g)) })
	case g.ScalesToZero() && d.oneIn(10):
		d.sleepOrWake(g)
	case g.HasWarmPool() && d.oneIn(25):
		d.scale(g)
	case d.oneIn(15):
		d.operate(g)
	case d.chance(5):
		pick(d, d.crash, d.crash, d.someLate, d.switchHost, d.program, d.pause)()
	case d.oneIn(20):
		d.decideUntilDone(g)
	}
}

// operate makes one of the rarer requests.
func (d *deploys) operate(g *autoscaling.Group) {
	name := nameOf(g)
	act := func(what string, fn func(tx *fsm.Tx) error) { d.do(g.ID+": person: "+what, fn) }
	switch d.rng.IntN(14) {
	case 0, 1:
		d.refresh(g, d.oneIn(2), d.oneIn(3))
	case 2:
		d.verb(g, "continue", d.ops.ContinueRefresh)
	case 3:
		d.verb(g, "cancel", d.ops.CancelRefresh)
	case 4, 5:
		d.verb(g, "rollback", d.ops.RollbackGroup)
	case 6:
		d.verb(g, "pause", d.ops.PauseGroup)
	case 7:
		d.suspend(g, pick(d, autoscaling.ProcessRefresh, autoscaling.ProcessLaunch, autoscaling.ProcessTerminate, autoscaling.ProcessReplaceUnhealthy))
	case 8:
		req := control.SetInstanceProtectionRequest{Group: name, Instances: d.some(name, autoscaling.InService), Protected: true}
		if d.oneIn(2) {
			req.ExpireAfter = new(time.Minute)
		}
		act(fmt.Sprintf("protect %v", req.Instances), func(tx *fsm.Tx) error { _, err := d.ops.SetInstanceProtection(tx, req); return err })
	case 9:
		d.personOnInstance(name, act)
	case 10, 11:
		d.personMoves(name, act)
	case 12:
		d.edit(g, "change the settings", func(spec *autoscaling.GroupSpec) { d.keepingSpec(spec); d.rolloutSpec(spec); d.idleSpec(spec) })
	case 13:
		version := d.rng.Int32N(d.view().ConfigurationByID("default", "app").Latest + 1)
		if version == 1 || g.Configuration.Version != 0 {
			version = 0
		}
		d.edit(g, fmt.Sprintf("name version %d", version), func(spec *autoscaling.GroupSpec) { spec.Configuration.Version = version })
	}
}

func (d *deploys) suspend(g *autoscaling.Group, p autoscaling.Process) {
	d.do(g.ID+": person: suspend "+string(p), func(tx *fsm.Tx) error {
		_, err := d.ops.SuspendProcesses(tx, control.ProcessesRequest{Name: nameOf(g), Processes: []autoscaling.Process{p}})
		return err
	})
}

func (d *deploys) edit(g *autoscaling.Group, what string, edit func(*autoscaling.GroupSpec)) {
	d.do(g.ID+": person: "+what, func(tx *fsm.Tx) error {
		_, err := d.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, nameOf(g), edit))
		return err
	})
}

func (d *deploys) verb(g *autoscaling.Group, what string, op func(*fsm.Tx, control.GroupRequest) (*autoscaling.Group, error)) {
	if d.do(g.ID+": person: "+what, func(tx *fsm.Tx) error { _, err := op(tx, control.GroupRequest{Name: nameOf(g)}); return err }) {
		d.seen[what]++
	}
}

func (d *deploys) refresh(g *autoscaling.Group, all, fast bool) {
	d.do(fmt.Sprintf("%s: person: refresh, all %v fast %v", g.ID, all, fast), func(tx *fsm.Tx) error {
		warmup := time.Duration(g.Generation%2) * 20 * time.Second
		_, err := d.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: nameOf(g), All: all, Fast: fast, Warmup: warmup})
		return err
	})
}

// deployAny applies a new manifest, or an earlier one again.
func (d *deploys) deployAny() bool {
	if c := d.view().ConfigurationByID("default", "app"); c.Latest > 2 && d.oneIn(6) {
		return d.apply(d.view().ConfigurationVersion(c.UID, 2+d.rng.Int32N(c.Latest-1)).Template)
	}
	return d.deploy(pick(d, good, good, good, good, good, good, exits, crashes, neverUp, errs, slowness))
}

func (d *deploys) deploy(b behavior) bool {
	d.builds++
	t := autoscaling.Template{
		Provider: "sim", Ports: []int32{80}, CPUMillis: 100, Image: b, Env: map[string]string{"BUILD": strconv.Itoa(d.builds)},
	}
	if d.weighted && !d.finishing {
		small, large := autoscaling.InstanceType{Type: "small", Weight: 1}, autoscaling.InstanceType{Type: "large", Weight: 2}
		t.InstanceTypes = pick(d, []autoscaling.InstanceType{small}, []autoscaling.InstanceType{large}, []autoscaling.InstanceType{large, small})
	}
	return d.apply(t)
}

func (d *deploys) apply(t autoscaling.Template) bool {
	return d.do(fmt.Sprintf("person: apply build %s: %s %v", t.Env["BUILD"], t.Image, t.InstanceTypes), func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		_, _, err := d.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, func(to *autoscaling.Template) { *to = t }))
		return err
	})
}

func (d *deploys) scale(g *autoscaling.Group) bool {
	return d.setDesired(g, d.rng.Int32N(simulatedMax+1))
}

func (d *deploys) setDesired(g *autoscaling.Group, desired int32) bool {
	return d.do(fmt.Sprintf("%s: person: desired %d", g.ID, desired), func(tx *fsm.Tx) error {
		_, err := d.ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: nameOf(g), Desired: desired})
		return err
	})
}

// drain drains the host of one of the group's instances, and ends the drains of the others.
func (d *deploys) drain(g *autoscaling.Group) bool {
	all := slices.Collect(d.view().Instances(g.UID))
	if !d.hosted || len(all) == 0 {
		return false
	}
	d.uncordon()
	req := control.DrainHostRequest{HostRequest: hostRequest(pick(d, all...).Host)}
	if req.Force = d.oneIn(3); req.Force {
		req.Deadline = d.now.Add(10 * time.Second)
	}
	return d.do(fmt.Sprintf("person: drain %s, force %v", req.Name.ID, req.Force), func(tx *fsm.Tx) error {
		_, err := d.ops.DrainHost(tx, req)
		return err
	})
}

func hostRequest(id string) control.HostRequest {
	return control.HostRequest{Name: control.HostName{Provider: "sim", ID: id}}
}

func (d *deploys) uncordon() {
	for _, h := range d.hosts {
		d.do("person: uncordon "+h.ID, func(tx *fsm.Tx) error { _, err := d.ops.UncordonHost(tx, hostRequest(h.ID)); return err })
	}
}

// tighten leaves the hosts, or the quota, about as much room as is in use.
func (d *deploys) tighten() {
	if !d.hosted || d.oneIn(3) {
		d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: d.view().ExistingInstances("default") + d.rng.Int32N(2)})
		return
	}
	for n := range d.hosts {
		taken, _ := d.view().HostUse("", "sim", d.hosts[n].ID)
		d.hosts[n].Capacity.CPUMillis = max(1, taken.CPUMillis)
	}
	d.hosts[0].Capacity.CPUMillis += 100 * d.rng.Int64N(2)
	d.reportHosts()
}

func (d *deploys) setQuotas(quotas ...autoscaling.Quota) {
	d.do(fmt.Sprintf("person: quotas %v", quotas), func(tx *fsm.Tx) error {
		if _, err := d.ops.UpdateNamespace(tx, control.UpdateNamespaceRequest{ID: "default", Quotas: quotas}); err != nil {
			d.fail("quotas: %v", err)
		}
		return nil
	})
}

// loosen ends all that keeps a group from its desired capacity, or an instance from being replaced.
func (d *deploys) loosen() {
	d.setQuotas()
	d.changeHosts()
	d.uncordon()
	for _, g := range d.groups() {
		d.edit(g, "no protection", func(spec *autoscaling.GroupSpec) { spec.NewInstancesProtected = false })
		for _, i := range slices.Collect(d.view().Instances(g.UID)) {
			if !i.Protected {
				continue
			}
			d.do("calm: unprotect "+string(i.ID), func(tx *fsm.Tx) error {
				_, err := d.ops.SetInstanceProtection(tx, control.SetInstanceProtectionRequest{Group: nameOf(g), Instances: []string{string(i.ID)}})
				return err
			})
		}
	}
}

// deployForGood deploys a good version, as the manual says: fast if what runs is broken.
func (d *deploys) deployForGood() {
	for _, g := range d.groups() {
		d.edit(g, "name the latest version", func(spec *autoscaling.GroupSpec) {
			rollout := *spec.Rollout
			rollout.OnChange, rollout.RequireApproval = false, false
			spec.Configuration.Version, spec.Rollout = 0, &rollout
			if d.weighted { // an instance may count for more than the surge
				spec.Maintenance.MinHealthyPercent, spec.Maintenance.MaxHealthyPercent = 90, 110
			}
		})
	}
	broken := slices.ContainsFunc(d.groups(), d.hasBadVersion)
	d.deploy(good)
	for _, g := range d.groups() {
		d.refresh(g, false, broken)
	}
}
