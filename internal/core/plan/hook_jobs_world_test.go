package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// hookJobRun is a job of a hook whose command the jobWorld has seen start.
type hookJobRun struct {
	autoscaling.HookRun
	job, command string
}

// requestAboutHooks makes the requests of scripts about hooks. A hook is a launch hook if its id begins with "up".
func (w *jobWorld) requestAboutHooks(tx *fsm.Tx, verb, arg string) error {
	id, traits, _ := strings.Cut(arg, " ")
	name := control.ChildName{Namespace: "default", Group: "web", ID: id}
	edit := func(h *autoscaling.LifecycleHook) { setHookTraits(h, id, traits) }
	switch verb {
	case "hook":
		if tx.LifecycleHook(w.group().UID, id) != nil {
			return errorOf(w.ops.UpdateLifecycleHook(tx, controltest.EditHook(tx.Reader, name, edit)))
		}
		req := control.CreateChildRequest[autoscaling.LifecycleHook]{Parent: theGroup, NewMeta: control.NewMeta{ID: id}}
		req.Record = autoscaling.DefaultLifecycleHook()
		edit(&req.Record)
		return errorOf(w.ops.CreateLifecycleHook(tx, req))
	case "unhook":
		return w.ops.DeleteLifecycleHook(tx, control.ChildRequest{Name: name})
	case "prune-hook":
		req := control.PruneHookRequest{ChildRequest: control.ChildRequest{Name: name}, BeforeDeploy: traits == "next"}
		return w.ops.PruneLifecycleHook(tx, req)
	case "complete", "answer":
		return w.completeAction(tx, verb, autoscaling.HookResult(arg))
	case "pin": // to a build; the first version has none
		edit := func(spec *autoscaling.GroupSpec) { spec.Configuration.Version = numberOf(arg) + 1 }
		return errorOf(w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, theGroup, edit)))
	case "unpin":
		edit := func(spec *autoscaling.GroupSpec) { spec.Configuration.Version = 0 }
		return errorOf(w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, theGroup, edit)))
	case "delete-twin":
		return errorOf(w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: control.GroupName{Namespace: "default", ID: "twin"}}))
	}
	return w.requestBesideHooks(tx, verb, arg)
}

// requestBesideHooks makes the requests that the jobs of hooks have to get through.
func (w *jobWorld) requestBesideHooks(tx *fsm.Tx, verb, arg string) error {
	switch verb {
	case "drain-last":
		req := control.DrainHostRequest{HostRequest: hostRequest(w.lastHost), Force: true, Deadline: w.now.Add(time.Second)}
		return errorOf(w.ops.DrainHost(tx, req))
	case "run-twin":
		twin := control.GroupName{Namespace: "default", ID: "twin"}
		return errorOf(w.ops.RunJob(tx, control.RunJobRequest{Group: twin, Spec: autoscaling.JobSpec{Command: []string{"work"}}}))
	case "secret":
		tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "key", Version: 1})
		return nil
	case "delete-secret":
		return w.ops.DeleteSecret(tx, control.SecretName{Namespace: "default", ID: "key"})
	case "quit": // the commands end their machines, and a listing shows that first
		for _, x := range w.commands {
			x.end = w.now
			w.cloud.machines[x.Instance].State = providers.MachineStopped
			lifecycle.EndMachine(tx, w.group().UID, autoscaling.InstanceID(x.Instance), false, "")
		}
		return nil
	case "back-up":
		return w.stopForBackup(tx)
	case "limited", "operator": // the rest of the step is the request of such a token
		tx.LimitedToGroups = true
		tx.Rights = groupRights{edits: verb == "limited"}
		verb, arg, _ = strings.Cut(arg, " ")
		return w.requestAboutHooks(tx, verb, arg)
	case "foreign": // as after attach --run-hooks
		i := *slices.Collect(tx.Instances(w.group().UID))[0]
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Origin = autoscaling.OriginAttached })
		i.RunHooks = true
		i.Entrusted = arg == "entrusted"
		tx.PutInstance(&i)
		return nil
	case "configure":
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		req := controltest.EditConfiguration(tx.Reader, name, func(t *autoscaling.Template) { *t = w.template })
		_, _, err := w.ops.UpdateConfiguration(tx, req)
		return err
	case "move":
		return beginMove(tx, w.ops)
	case "end-backup":
		lifecycle.EndJob(tx, assess.RunningBackup(tx.Reader, w.group()), autoscaling.JobCancelled, "")
		return nil
	case "fail-start": // after a backup's stop
		lifecycle.EndJob(tx, assess.RunningBackup(tx.Reader, w.group()), autoscaling.JobCancelled, "")
		lifecycle.EndBackupStop(tx, assess.ReturningInstance(tx.Reader, w.group()))
		lifecycle.FailLaunch(tx, new(*assess.ReturningInstance(tx.Reader, w.group())), "")
		return nil
	case "skip-hooks":
		return errorOf(w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: theGroup, Force: true, SkipHooks: true}))
	case "doubt":
		lifecycle.DoubtJobs(tx, w.group().UID)
		return nil
	case "sick":
		req := control.SetInstanceHealthRequest{Group: theGroup, Health: autoscaling.HealthUnhealthy}
		for i := range tx.Instances(w.group().UID) {
			if i.State == autoscaling.InService {
				req.Instance = string(i.ID)
			}
		}
		return errorOf(w.ops.SetInstanceHealth(tx, req))
	}
	panic("unknown step " + verb)
}

type groupRights struct {
	fsm.Rights
	edits bool
}

func (r groupRights) Edits(*autoscaling.Group) bool { return r.edits }

// completeAction names the first action, as a person does. An "answer" has the token of the last one, as a program does.
func (w *jobWorld) completeAction(tx *fsm.Tx, verb string, result autoscaling.HookResult) error {
	all := slices.Collect(assess.PendingActions(tx.Reader, w.group().UID))
	req := control.CompleteLifecycleActionRequest{Group: theGroup, Instance: string(all[0].Instance), Hook: all[0].Hook, Result: result}
	if verb == "answer" {
		req = control.CompleteLifecycleActionRequest{Group: theGroup, Token: string(all[len(all)-1].Token), Result: result}
	}
	return errorOf(w.ops.CompleteLifecycleAction(tx, req))
}

// setHookTraits gives the hook a job whose command is its id. The command "only2" fails in any version but v2.
func setHookTraits(h *autoscaling.LifecycleHook, id, traits string) {
	h.Transition = autoscaling.TransitionTerminating
	if strings.HasPrefix(id, "up") {
		h.Transition = autoscaling.TransitionLaunching
	}
	h.HeartbeatTimeout = 2 * time.Minute
	h.Job = &autoscaling.JobSpec{Command: []string{id}}
	h.JobGroup = ""
	h.NextVersion = false
	for trait := range strings.FieldsSeq(traits) {
		switch trait {
		case "inside":
			h.Job.InInstance = true
		case "twin":
			h.JobGroup = trait
		case "secret":
			h.Job.SecretEnv = map[string]string{"KEY": "key"}
		case "patient":
			h.Job.Timeout = 3 * time.Hour
		case "next":
			h.NextVersion = true
		case "optional":
			h.OptionalInRepair = true
		case "plain":
			h.Job = nil
		case "unhurried":
			h.HeartbeatTimeout = time.Hour
		case "lenient":
			h.DefaultResult = autoscaling.ResultContinue
		case "only1", "only2", "only9":
			h.Job.Command = []string{trait}
		default:
			h.Causes = []autoscaling.HookCause{autoscaling.HookCause(trait)}
		}
	}
}

// exitCodeOf returns how a job that starts now will end. That of a hook must be the first for its instance, and have its turn.
func (w *jobWorld) exitCodeOf(id string) int32 {
	j, v := w.recordOf(id)
	if j.Job.Hook == nil {
		return w.exitCode
	}
	run := hookJobRun{*j.Job.Hook, id, j.Job.Spec.Command[0]}
	running := 0
	for _, other := range w.hookJobs {
		isOtherStart := (other.Cause == "BACKUP") != (run.Cause == "BACKUP")
		if other.Instance == run.Instance && other.Hook == run.Hook && !isOtherStart {
			w.fail("%s and %s run hook %s for %s", other.job, id, run.Hook, run.Instance)
		}
		if record, _ := w.recordOf(other.job); record.Job.Result == "" {
			running++
		}
	}
	if running >= autoscaling.MaxHookJobs && j.Job.Result == "" {
		w.fail("%s starts beside %d others", id, running)
	}
	w.hookJobs = append(w.hookJobs, run)
	if build, isPicky := strings.CutPrefix(run.command, "only"); isPicky && build != v.Template.Env["BUILD"] {
		return 127
	}
	return w.exitCode
}

// checkPrepared checks that each instance in the pool has run hook "up" to a good end.
func (w *jobWorld) checkPrepared() {
	for id := range w.pool.targets {
		prepares := func(run hookJobRun) bool {
			return string(run.Instance) == id && run.Hook == "up" && w.runs[run.job].code == 0 && w.runs[run.job].end <= w.now
		}
		if !slices.ContainsFunc(w.hookJobs, prepares) {
			w.fail("%s gets traffic before its launch job has succeeded", id)
		}
	}
}

// crashInstances ends the machines of all instances.
func (w *jobWorld) crashInstances() {
	for id, m := range w.cloud.machines {
		if !autoscaling.InstanceID(id).IsJob() {
			m.State = providers.MachineStopped
			m.Message = "exit status 2"
		}
	}
}

func (w *jobWorld) describeHooks() string {
	var runs, details []string
	for _, run := range w.hookJobs {
		runs = append(runs, run.command+":"+string(run.Cause))
	}
	for h := range w.view().LifecycleHooks(w.group().UID) {
		if h.Failure != nil {
			details = append(details, h.Failure.Reason.String())
		}
	}
	if twin := w.view().GroupByID("default", "twin"); twin != nil {
		details = append(details, "twin exists")
	}
	waits := len(slices.Collect(assess.PendingActions(w.view().Reader, w.group().UID)))
	return fmt.Sprintf("%d hooks %v, waits %d., failures %v", len(runs), runs, waits, details)
}
