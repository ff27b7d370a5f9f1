package plan_test

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// play runs steps that are separated by semicolons. A duration waits, and "? A, !B" expects A in the description, and no B.
// "GROUP KEY=VALUE ..." creates or changes a group and its configuration.
func (w *hostWorld) play(script string) {
	w.t.Helper()
	for step := range strings.SplitSeq(script, ";") {
		wants, isQuestion := strings.CutPrefix(strings.TrimSpace(step), "? ")
		if !isQuestion {
			if err := w.act(step); err != nil {
				w.t.Fatalf("%s: %v", step, err)
			}
			continue
		}
		w.checkInvariants()
		for want := range strings.SplitSeq(wants, ", ") {
			words, isAbsent := strings.CutPrefix(want, "!")
			if strings.Contains(w.describe(), words+" ") == isAbsent {
				w.t.Fatalf("after %s, want %q in: %s", w.now.Sub(controltest.Start), want, w.describe())
			}
		}
	}
}

// act changes the world, or makes a request and returns its refusal.
func (w *hostWorld) act(step string) (refusal error) {
	verb, arg, _ := strings.Cut(strings.TrimSpace(step), " ")
	w.note("> %s", step)
	switch d, err := time.ParseDuration(verb); {
	case err == nil:
		w.wait(d)
	case verb == "leader":
		w.lead()
		clear(w.passes)
	case verb == "busy", verb == "idle":
		w.isBusy = verb == "busy"
	case verb == "hourly":
		w.bill(time.Hour)
	case verb == "expect":
		w.forecast = numberOf(arg)
	case verb == "sold-out":
		w.soldOut[arg] = true
	case verb == "failing":
		w.failing = arg
	case verb == "restock":
		clear(w.soldOut)
	default:
		w.do(step, func(tx *fsm.Tx) error { refusal = w.request(tx, verb, arg); return refusal })
	}
	return refusal
}

func groupNamed(id string) control.GroupName { return control.GroupName{Namespace: "default", ID: id} }

func (w *hostWorld) request(tx *fsm.Tx, verb, arg string) error {
	id, option, _ := strings.Cut(arg, " ")
	o, name := w.ops, groupNamed(id)
	switch verb {
	case "hosts", "vms", "web", "api", "db":
		return w.configure(tx, verb, arg)
	case "fixed":
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "own", Zone: arg, Capacity: autoscaling.Resources{CPUMillis: 4000}})
		return nil
	case "small-fixed":
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "own", Capacity: autoscaling.Resources{CPUMillis: 4000, MemoryMiB: 4000}})
		return nil
	case "huge-fixed":
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "own", Capacity: autoscaling.Resources{CPUMillis: 4000, MemoryMiB: 64000}})
		return nil
	case "lose-own":
		own := w.fixedHosts()
		own[0].Problem = "no route"
		reports.RecordHosts(tx, "sim", own)
		return errorOf(o.LoseHost(tx, control.LoseHostRequest{HostRequest: hostRequest("own")}))
	case "needs":
		tx.ChangeGroup(w.named(id).UID, func(g *autoscaling.Group) bool {
			g.MemoryNeed = &autoscaling.MemoryNeed{MiB: numberOf(option), Time: tx.Now(), Provider: "sim"}
			return true
		})
		return nil
	case "canary-needs":
		digest := assess.ConfigurationOf(tx.Reader, versions.AtRefreshGoal(w.named(id))).Digest
		tx.ChangeGroup(w.named(id).UID, func(g *autoscaling.Group) bool {
			g.EarlierNeeds = []autoscaling.MemoryNeed{{MiB: numberOf(option), Time: tx.Now(), Provider: "sim", Digest: digest}}
			return true
		})
		return nil
	case "freed":
		tx.ChangeGroup(w.named(id).UID, func(g *autoscaling.Group) bool {
			g.FreedPlaces = []autoscaling.Reservation{{Provider: "sim", Host: "own", CPUMillis: 1000}}
			return true
		})
		return nil
	case "uses":
		w.uses(tx, id, numberOf(option))
		return nil
	case "pressure":
		reports.ReportMemoryPressure(tx, "sim", "own", true)
		return nil
	case "drain-own":
		return errorOf(o.DrainHost(tx, control.DrainHostRequest{HostRequest: hostRequest("own")}))
	case "scale":
		return errorOf(o.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: name, Desired: numberOf(option)}))
	case "queue": // its demand size raises desired
		tx.PutRule(&autoscaling.Rule{
			Meta: autoscaling.Meta{UID: "rule", Namespace: "default", ID: "fast"}, Group: w.named(id).UID,
			TargetTracking: autoscaling.NewLatencyRule(time.Second),
		})
		tx.ChangeGroup(w.named(id).UID, func(g *autoscaling.Group) bool {
			g.DemandSize = &autoscaling.DemandSize{Size: float64(numberOf(option)), RaisedFrom: g.Desired, RaiseTime: tx.Now()}
			return true
		})
		return w.request(tx, "scale", arg)
	case "run":
		job := autoscaling.JobSpec{Command: []string{option}}
		return errorOf(o.RunJob(tx, control.RunJobRequest{Group: name, Spec: job}))
	case "delete":
		return errorOf(o.DeleteGroup(tx, control.DeleteGroupRequest{Name: name, Force: option == "force"}))
	case "pause":
		return errorOf(o.PauseGroup(tx, control.GroupRequest{Name: name}))
	case "resume":
		return errorOf(o.ResumeGroup(tx, control.GroupRequest{Name: name}))
	case "hurry":
		upkeep.Hurry(tx, w.named(id).UID)
		return nil
	case "wake":
		o.Wake(tx, w.named(id).UID)
		return nil
	}
	all := slices.DeleteFunc(w.instances(id), func(i *autoscaling.Instance) bool { return !i.Served })
	switch {
	case len(all) == 0:
		return autoscaling.Errorf(autoscaling.NotFound, "group %s has no instance", id)
	case w.calm:
		return w.requestAbout(tx, all[len(all)-1], verb, option)
	}
	return w.requestAbout(tx, all[w.rng.IntN(len(all))], verb, option)
}

func (w *hostWorld) requestAbout(tx *fsm.Tx, i *autoscaling.Instance, verb, option string) error {
	o, name, id := w.ops, groupNamed(tx.Group(i.Group).ID), string(i.ID)
	switch verb {
	case "remove":
		req := control.RemoveInstancesRequest{Group: name, Instances: []string{id}, Decrement: option == "decrement"}
		return errorOf(o.RemoveInstances(tx, req))
	case "protect":
		req := control.SetInstanceProtectionRequest{Group: name, Instances: []string{id}, Protected: true}
		return errorOf(o.SetInstanceProtection(tx, req))
	case "roll-back":
		req := control.CompleteLifecycleActionRequest{Group: name, Instance: id, Hook: "save"}
		req.Result = autoscaling.ResultRollback
		return errorOf(o.CompleteLifecycleAction(tx, req))
	case "sicken":
		req := control.SetInstanceHealthRequest{Group: name, Instance: id, Health: autoscaling.HealthUnhealthy}
		return errorOf(o.SetInstanceHealth(tx, req))
	case "stand-in":
		g := *tx.Group(i.Group)
		g.StandIns = []autoscaling.StandIn{
			{Instance: tx.NewInstanceID(), Provider: "sim", Host: i.Host, MachineID: "m", DrainUntil: w.now.Add(time.Hour)},
		}
		tx.PutGroup(&g)
	case "starve":
		reports.RecordMemoryKills(tx, reports.MemoryKills{Group: i.Group, Instance: i.ID, Marks: []int64{1}, Final: true})
		return w.requestAbout(tx, i, "kill", "")
	case "kill":
		w.cloud.off[id] = true
		reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Lost: true})
	case "silence", "lose":
		if h := tx.Host("sim", id); h != nil {
			reports.RecordHosts(tx, "sim", append(w.fixedHosts(), autoscaling.Host{ID: id, Added: h.Added, Problem: "no route"}))
		}
		if verb == "lose" {
			w.cloud.off[id] = true
			return errorOf(o.LoseHost(tx, control.LoseHostRequest{HostRequest: hostRequest(id)}))
		}
	case "cordon":
		return errorOf(o.CordonHost(tx, hostRequest(id)))
	case "drain":
		return errorOf(o.DrainHost(tx, control.DrainHostRequest{HostRequest: hostRequest(id)}))
	case "hang":
		return w.hang(tx, i)
	case "respond":
		delete(w.cloud.off, id)
		responds := autoscaling.Host{ID: id, Added: tx.Host("sim", id).Added, Store: "store"}
		reports.RecordHosts(tx, "sim", append(w.fixedHosts(), responds))
	default:
		panic("unknown step " + verb)
	}
	return nil
}

func (w *hostWorld) fixedHosts() []autoscaling.Host {
	if h := w.view().Host("sim", "own"); h != nil {
		return []autoscaling.Host{*h}
	}
	return nil
}

func (w *hostWorld) configure(tx *fsm.Tx, id, settings string) error {
	g := tx.GroupByID("default", id)
	if g == nil {
		return w.create(tx, id, settings)
	}
	name, spec, changed := control.ConfigurationName{Namespace: "default", ID: id}, g.GroupSpec, false
	req := controltest.EditConfiguration(tx.Reader, name, func(t *autoscaling.Template) {
		was := *t
		applySettings(&spec, t, settings)
		changed = !reflect.DeepEqual(was, *t)
	})
	if changed {
		_, _, err := w.ops.UpdateConfiguration(tx, req)
		return err
	}
	edit := func(s *autoscaling.GroupSpec) { *s = spec }
	return errorOf(w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, groupNamed(id), edit)))
}

func (w *hostWorld) create(tx *fsm.Tx, id, settings string) error {
	spec, meta := autoscaling.DefaultGroupSpec(), control.NewMeta{ID: id}
	spec.Max, spec.Configuration.ID, spec.Rollout = 40, id, new(spec.RolloutOrDefault())
	spec.Rollout.OnChange, spec.Rollout.CheckpointDelay, spec.Rollout.BakeTime = true, 10*time.Second, 30*time.Second
	t := autoscaling.Template{Provider: "sim", Ports: []int32{80}, CPUMillis: 1000, MemoryMiB: 500}
	if id == "hosts" {
		t, spec.HostGroup = autoscaling.Template{Provider: "cloud"}, new(autoscaling.DefaultHostGroup())
		spec.HostGroup.Provider, settings = "sim", "types=medium zones=a healthy=100,101 "+settings
	}
	if id == "vms" { // rented machines that are no hosts
		t, settings = autoscaling.Template{Provider: "cloud"}, "types=medium zones=a "+settings
	}
	applySettings(&spec, &t, settings)
	configuration := control.CreateConfigurationRequest{Namespace: "default", NewMeta: meta, Template: t}
	if _, _, err := w.ops.CreateConfiguration(tx, configuration); err != nil {
		return err
	}
	req := control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec, DesiredNamed: id != "hosts"}
	if strings.Contains(settings, "hook") {
		req.Hooks = []control.NewHook{{NewMeta: control.NewMeta{ID: "save"}, Hook: w.hook("save")}}
		req.Hooks[0].Hook.HeartbeatTimeout = 5 * time.Minute
	}
	return errorOf(w.ops.CreateGroup(tx, req))
}

func applySettings(g *autoscaling.GroupSpec, t *autoscaling.Template, settings string) {
	for setting := range strings.FieldsSeq(settings) {
		switch key, value, _ := strings.Cut(setting, "="); key {
		case "image":
			t.Image = value
		case "cpu":
			t.CPUMillis = numberOf(value)
		case "memory":
			t.MemoryMiB = numberOf(value)
		case "selector":
			t.HostSelector = map[string]string{"disk": value}
		case "volume":
			t.ProviderConfig = []byte(`{"volumes":["data:/data"]}`)
		case "data-path":
			t.ProviderConfig = []byte(`{"dataPaths":["/data"]}`)
		case "shares":
			g.SharedVolumes = []string{"data"}
		case "types":
			t.InstanceTypes = nil
			for name := range strings.SplitSeq(value, ",") {
				t.InstanceTypes = append(t.InstanceTypes, autoscaling.InstanceType{Type: name, Weight: 1})
			}
		default:
			applyGroupSetting(g, key, value)
		}
	}
}

func applyGroupSetting(g *autoscaling.GroupSpec, key, value string) {
	if g.HostGroup != nil {
		g.HostGroup = new(*g.HostGroup)
	}
	switch key {
	case "n":
		g.Desired = numberOf(value)
	case "min":
		g.Min = numberOf(value)
	case "max":
		g.Max = numberOf(value)
	case "zones":
		g.Zones = nil
		for name := range strings.SplitSeq(value, ",") {
			g.Zones = append(g.Zones, autoscaling.Zone{Name: name})
		}
	case "healthy":
		least, most, _ := strings.Cut(value, ",")
		g.Maintenance = autoscaling.Maintenance{MinHealthyPercent: numberOf(least), MaxHealthyPercent: numberOf(most)}
	case "busy-check":
		g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
	case "reservation":
		g.MemoryReservationMiB = numberOf(value)
	case "single-use":
		g.SingleUse = true
	case "apart":
		g.OnePerHost = true
	case "rebalance":
		g.ZoneRebalance = true
	case "window": // an hour from the hour of the day; the world begins at 8
		g.MaintenanceWindow = &autoscaling.MaintenanceWindow{Cron: "0 " + value + " * * *", Duration: time.Hour}
	case "lifetime":
		g.MaxInstanceLifetime, _ = time.ParseDuration(value)
	case "timeout":
		g.LaunchTimeout, _ = time.ParseDuration(value)
	case "warm":
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: numberOf(value), Mode: autoscaling.ParkPaused}
	case "sleepy":
		g.Balancers = thePools
		setTraits(g, key)
	case "migrating", "exclusive":
		setTraits(g, key)
	case "spare":
		g.HostGroup.Spare.CPUMillis = int64(numberOf(value))
	case "reserved":
		g.HostGroup.Reserved.MemoryMiB = int64(numberOf(value))
	case "for":
		g.HostGroup.Namespaces = strings.Split(value, ",")
	case "hasty":
		g.HostGroup.ScaleInAfter = 5 * time.Second
	case "label":
		g.HostGroup.Labels = map[string]string{"disk": value}
	case "hook":
	default:
		panic("unknown setting " + key)
	}
}
