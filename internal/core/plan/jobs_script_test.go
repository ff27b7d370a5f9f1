package plan_test

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// play runs steps that are separated by semicolons. A duration waits, "? A, B" expects texts in the description, and
// "! A" in the refusal of the request before it.
func (w *jobWorld) play(script string) {
	w.t.Helper()
	for step := range strings.SplitSeq(script+"; 0s", ";") {
		verb, arg, _ := strings.Cut(strings.TrimSpace(step), " ")
		refusal := w.refusal
		w.refusal = nil
		switch {
		case verb == "!":
			if refusal == nil || !strings.Contains(refusal.Error(), arg) {
				w.t.Fatalf("refused with %v, want %q", refusal, arg)
			}
		case refusal != nil:
			w.t.Fatalf("before %q: %v", step, refusal)
		case verb == "?":
			w.checkState()
			for want := range strings.SplitSeq(arg, ", ") {
				if !strings.Contains(w.describe(), want) {
					w.t.Fatalf("want %q in: %s", want, w.describe())
				}
			}
		default:
			w.act(step)
		}
	}
}

// act changes the world, or makes a request.
func (w *jobWorld) act(step string) {
	verb, arg, _ := strings.Cut(strings.TrimSpace(step), " ")
	if d, err := time.ParseDuration(verb); err == nil {
		w.wait(d)
		return
	}
	w.note("> %s", step)
	switch verb {
	case "volume":
		w.template.ProviderConfig = []byte(`{"volumes":["data:/data` + arg + `"]}`)
	case "provider":
		w.template.Provider, w.ops.Platform.(*controltest.Platform).Compute[arg] = arg, nil
	case "deploy":
		w.builds++
		w.template.Image, w.template.Env = cmp.Or(arg, good), map[string]string{"BUILD": strconv.Itoa(w.builds)}
		w.apply(w.template)
	case "revert":
		w.template.Image, w.template.Env = good, map[string]string{"BUILD": arg}
		w.apply(w.template)
	case "cpu":
		w.template.CPUMillis = numberOf(arg)
	case "exit":
		w.exitCode = numberOf(arg)
	case "last":
		w.duration, _ = time.ParseDuration(arg)
	case "quota":
		w.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: numberOf(arg)})
	case "silence":
		w.cloud.off[w.host()] = true
		w.reportHosts()
	case "lose-silent":
		for _, host := range slices.Sorted(maps.Keys(w.cloud.off)) {
			req := control.LoseHostRequest{HostRequest: hostRequest(host)}
			w.do(step, func(tx *fsm.Tx) error { return errorOf(w.ops.LoseHost(tx, req)) })
		}
	case "report":
		w.reportHosts()
	case "full":
		w.cloud.full[arg] = true
	case "shrink":
		w.shrinkHosts()
	case "unanswered":
		w.unanswered = true
	case "crash":
		w.crashInstances()
	case "deaf":
		w.deaf = true
	case "hang":
		w.cloud.down = true
	case "heal":
		clear(w.cloud.off)
		clear(w.cloud.full)
		w.reportHosts()
	case "reboot":
		w.cloud.powerOff(w.host())
	case "prune": // leaves no trace of ended jobs, so that only the state keeps them from running again
		w.late = nil
		maps.DeleteFunc(w.cloud.machines, func(id string, m *providers.Machine) bool {
			_, ran := w.runs[id]
			return ran && m.State == providers.MachineStopped
		})
	default:
		w.do("person: "+step, func(tx *fsm.Tx) error { w.refusal = w.request(tx, verb, arg); return w.refusal })
	}
}

// host returns the host that steps are about.
func (w *jobWorld) host() string {
	for i := range w.view().Instances(w.group().UID) {
		if i.State.Launching() {
			return i.Host
		}
	}
	return cmp.Or(w.lastHost, "h0")
}

func numberOf(text string) int32 {
	n, _ := strconv.ParseInt(text, 10, 32)
	return int32(n)
}

func errorOf[T any](_ T, err error) error { return err }

func (w *jobWorld) request(tx *fsm.Tx, verb, arg string) error {
	o, group := w.ops, control.GroupRequest{Name: theGroup}
	job := autoscaling.JobSpec{Command: []string{"work"}, InInstance: strings.HasSuffix(verb, "exec")}
	switch verb {
	case "create":
		return errorOf(o.CreateGroup(tx, w.newGroup(arg)))
	case "twin":
		req := w.newGroup(arg)
		req.ID = "twin"
		return errorOf(o.CreateGroup(tx, req))
	case "set":
		edit := func(spec *autoscaling.GroupSpec) { setTraits(spec, arg) }
		return errorOf(o.UpdateGroup(tx, controltest.EditGroup(tx.Reader, theGroup, edit)))
	case "delete":
		return errorOf(o.DeleteGroup(tx, control.DeleteGroupRequest{Name: theGroup, Force: arg == "force"}))
	case "desired":
		return errorOf(o.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: theGroup, Desired: numberOf(arg)}))
	case "run", "exec":
		job.Timeout, _ = time.ParseDuration(arg)
		return errorOf(o.RunJob(tx, control.RunJobRequest{Group: theGroup, Spec: job}))
	case "kill":
		name := control.ChildName{Namespace: "default", Group: "web"}
		for _, j := range w.jobs() {
			name.ID = string(j.ID)
		}
		return errorOf(o.CancelJob(tx, control.JobRequest{Name: name}))
	case "schedule", "schedule-exec":
		return errorOf(o.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{
			Parent: theGroup, NewMeta: control.NewMeta{ID: "often"},
			Record: autoscaling.ScheduledTask{Cron: "* * * * *", TimeZone: "UTC", LaunchWindow: time.Minute, Job: &job},
		}))
	case "refresh":
		return errorOf(o.RefreshGroup(tx, control.RefreshGroupRequest{Name: theGroup, All: arg == "all", Fast: arg == "fast"}))
	case "cancel":
		return errorOf(o.CancelRefresh(tx, group))
	case "rollback":
		return errorOf(o.RollbackGroup(tx, group))
	case "pause":
		return errorOf(o.PauseGroup(tx, group))
	case "resume":
		return w.resume(tx, theGroup)
	case "rebalance":
		return errorOf(o.RebalanceGroup(tx, control.RebalanceGroupRequest{Name: theGroup}))
	case "release":
		w.dataHost = ""
		return errorOf(o.ReleaseVolume(tx, group))
	case "undo":
		lifecycle.UndoPreDeploys(tx, "default", "")
		return nil
	case "wake":
		o.Wake(tx, w.group().UID)
		return nil
	case "sleep":
		o.Sleep(tx, w.group().UID, w.group().Generation)
		return nil
	}
	return w.requestAboutMachines(tx, verb, arg)
}

func (w *jobWorld) requestAboutMachines(tx *fsm.Tx, verb, arg string) error {
	o, host := w.ops, hostRequest(w.host())
	var one []string
	for i := range tx.InstancesAndJobs(w.group().UID) {
		one = []string{string(i.ID)}
	}
	switch verb {
	case "drain":
		deadline := w.now.Add(20 * time.Second)
		return errorOf(o.DrainHost(tx, control.DrainHostRequest{HostRequest: host, Force: arg == "force", Deadline: deadline}))
	case "for-reboot":
		return errorOf(o.DrainHost(tx, control.DrainHostRequest{HostRequest: host, ForReboot: true}))
	case "busy":
		tx.ChangeInstance(w.group().UID, autoscaling.InstanceID(one[0]), func(i *autoscaling.Instance) bool {
			i.Protect(w.now.Add(5 * time.Minute))
			return true
		})
		return nil
	case "lose":
		return errorOf(o.LoseHost(tx, control.LoseHostRequest{HostRequest: host}))
	case "fence":
		w.cloud.powerOff(w.host())
		w.late = nil // calls do not outlast the host
		return errorOf(o.LoseHost(tx, control.LoseHostRequest{HostRequest: host, Fenced: true}))
	case "remove":
		return errorOf(o.RemoveInstances(tx, control.RemoveInstancesRequest{Group: theGroup, Instances: one}))
	case "standby":
		return errorOf(o.EnterStandby(tx, control.EnterStandbyRequest{Group: theGroup, Instances: one}))
	case "detach":
		return errorOf(o.DetachInstances(tx, control.DetachInstancesRequest{Group: theGroup, Instances: one}))
	case "attach":
		return errorOf(o.AttachInstances(tx, control.AttachInstancesRequest{Group: theGroup, MachineIDs: []string{"m"}}))
	case "protect":
		req := control.SetInstanceProtectionRequest{Group: theGroup, Instances: one, Protected: true}
		return errorOf(o.SetInstanceProtection(tx, req))
	}
	return w.requestAboutHooks(tx, verb, arg)
}

func (w *jobWorld) newGroup(traits string) control.CreateGroupRequest {
	spec := autoscaling.DefaultGroupSpec()
	spec.Min, spec.Max, spec.Desired, spec.LaunchTimeout = 0, 1, 1, 2*time.Minute
	spec.Configuration, spec.Zones = autoscaling.ConfigurationRef{ID: "app"}, []autoscaling.Zone{{Name: "a"}, {Name: "b"}}
	spec.AccessLists, spec.Balancers = theLists, thePools
	rollout := spec.RolloutOrDefault()
	rollout.OnChange, rollout.CheckpointDelay, rollout.BakeTime = true, 5*time.Second, 30*time.Second
	spec.Rollout = &rollout
	setTraits(&spec, traits)
	req := control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Spec: spec, DesiredNamed: true}
	if strings.Contains(traits, "hooks") {
		for _, id := range []string{"warm", "save"} {
			req.Hooks = append(req.Hooks, control.NewHook{NewMeta: control.NewMeta{ID: id}, Hook: w.hook(id)})
		}
	}
	return req
}

func setTraits(spec *autoscaling.GroupSpec, traits string) {
	spec.Rollout = new(*spec.Rollout)
	for trait := range strings.FieldsSeq(traits) {
		switch trait {
		case "exclusive":
			spec.Exclusive = true
		case "allow-jobs":
			spec.AllowJobs = true
		case "failover":
			spec.Failover = true
		case "migrating":
			spec.Rollout.PreDeploy = &autoscaling.JobSpec{Command: []string{"migrate"}, Timeout: 3 * time.Hour}
		case "each-change":
			spec.Rollout.PreDeploy = &autoscaling.JobSpec{Command: []string{"migrate"}, EachChange: true}
		case "manual":
			spec.Rollout.OnChange = false
		case "no-rollback":
			spec.Rollout.AutoRollback = false
		case "empty":
			spec.Desired = 0
		case "large":
			spec.Max, spec.Desired = simulatedMax, 2
		case "huge":
			spec.Max = 100
		case "tight":
			spec.Max = 3
		case "unbalanced":
			spec.Balancers = nil
		case "unlisted":
			spec.AccessLists = nil
		case "sleepy":
			spec.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: autoscaling.DefaultHoldTimeout}
		case "warm":
			spec.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkPaused}
		case "reusing":
			spec.WarmPool = &autoscaling.WarmPoolSpec{Size: 2, Mode: autoscaling.ParkPaused, Reuse: true}
		case "gapless":
			spec.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
		case "mortal":
			spec.MaxInstanceLifetime = 3 * time.Minute
		case "elsewhere":
			spec.Zones, spec.ZoneRebalance = []autoscaling.Zone{{Name: "c"}}, true
		}
	}
}
