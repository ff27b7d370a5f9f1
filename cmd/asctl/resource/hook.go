package resource

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Hooks are lifecycle hooks: they hold instances that launch or terminate until a program completes the action.
var Hooks = &Kind{
	Noun:       "hook",
	Manifest:   "LifecycleHook",
	Collection: "lifecycleHooks",
	Parent:     Groups,
	Message:    &pb.LifecycleHook{},
	Short:      "Lifecycle hooks, which hold launching or terminating instances until a program has finished",
	Example: Example{
		Name: "web/warm-up", Create: "--transition LAUNCHING --heartbeat-timeout 5m --target ops", Update: "--heartbeat-timeout 10m",
	},
	Fields: []Field{
		{Flag: "transition", Path: "transition", Usage: "which instances the hook holds"},
		{Flag: "heartbeat-timeout", Path: "heartbeat_timeout",
			Usage: "time that an instance waits without a heartbeat (default 1h)"},
		{Flag: "default-result", Path: "default_result", Except: "ROLLBACK",
			Usage: "result of an action whose deadline passes (default ABANDON)"},
		{Flag: "target", Path: "notification_target", Of: NotificationTargets,
			Usage: "notification `target` that receives the notices"},
		{Flag: "metadata", Path: "metadata", FromFile: true,
			Usage: "`text` for the program, copied into the notices; @FILE reads it from a file"},
		{Flag: "job", Path: "job.command", Verbatim: true, Words: true,
			Usage: "`command` to run for each waiting instance, by default in a new machine of its version"},
		{Flag: "job-timeout", Path: "job.timeout", Usage: "time that the job may take (default 1h)"},
		{Flag: "in-instance", Path: "job.in_instance", Usage: "run the job in the waiting instance"},
		{Flag: "job-group", Path: "job_group", Of: Groups, Usage: "run the job in a new machine of this `group`, which may have size 0"},
		{Flag: "job-user", Path: "job.user", Usage: "`user` of a job with --in-instance"},
		{Flag: "job-working-dir", Path: "job.working_dir", Usage: "`directory` of a job with --in-instance"},
		{Flag: "job-env", Path: "job.env", Usage: "variable of a job with --in-instance; may be repeated"},
		{Flag: "job-secret-env", Path: "job.secret_env", Usage: "the same, with the id of a secret as the value"},
		{Flag: "next-version", Path: "next_version", Usage: "let a launch job begin with the group's next version"},
		{Flag: "optional-in-repair", Path: "optional_in_repair", Usage: "repair an exclusive group even if the launch job fails"},
		{Flag: "cause", Path: "causes", Usage: "removals for which a TERMINATING hook holds instances (default all)"},
		labelsField,
	},
	Columns: append([]output.Column{
		output.Col("NAME", func(h *pb.LifecycleHook) string { return ShortName(h.Name) }),
		output.Col("TRANSITION", func(h *pb.LifecycleHook) string { return h.Transition.String() }),
		output.Col("TIMEOUT", func(h *pb.LifecycleHook) string { return output.Span(h.HeartbeatTimeout) }),
		output.Col("DEFAULT", func(h *pb.LifecycleHook) string { return ResultName(h.DefaultResult) }),
		output.Col("TARGET", func(h *pb.LifecycleHook) string { return output.Last(h.NotificationTarget) }),
		output.ColAt("AGE", func(h *pb.LifecycleHook, now time.Time) string { return output.Age(h.CreateTime, now) }),
		output.ColIfSet("CAUSES", causesCell),
		output.ColIfSet("RUNS-IN", jobPlace),
		output.ColIfSet("FROM-VERSION", firstVersionCell),
		output.ColIfSet("JOB", func(h *pb.LifecycleHook) string { return commandCell(h.Job.GetCommand()) }),
	}, output.InWide(
		output.Col("METADATA", func(h *pb.LifecycleHook) string { return output.Line(h.Metadata) }),
		output.Col("ARI", func(h *pb.LifecycleHook) string { return h.Ari }),
	)...),
}

// LifecycleActions are the instances that hooks hold. "hook pending" lists them.
var LifecycleActions = &Kind{
	Noun:       "action",
	Collection: "lifecycleActions",
	Parent:     Groups,
	Message:    &pb.LifecycleAction{},
	Columns: append([]output.Column{
		output.Col("INSTANCE", func(a *pb.LifecycleAction) string { return ShortName(a.Instance) }),
		output.Col("HOOK", func(a *pb.LifecycleAction) string { return output.Last(a.Hook) }),
		output.Col("TRANSITION", func(a *pb.LifecycleAction) string { return a.Transition.String() }),
		output.ColAt("LEFT", TimeLeft),
		output.Col("THEN", func(a *pb.LifecycleAction) string { return ResultName(a.DefaultResult) }),
		output.Col("TOKEN", func(a *pb.LifecycleAction) string { return a.Token }),
		output.ColIfSet("JOB", func(a *pb.LifecycleAction) string { return ShortName(a.Job) }),
	}, output.InWide(
		output.ColAt("WAITS", func(a *pb.LifecycleAction, now time.Time) string { return output.Age(a.StartTime, now) }),
		output.Col("DEADLINE", func(a *pb.LifecycleAction) string { return output.Time(a.Deadline) }),
		output.Col("LAST-DEADLINE", func(a *pb.LifecycleAction) string { return output.Time(a.LastDeadline) }),
		output.Col("ACTIVITY", func(a *pb.LifecycleAction) string { return ShortName(a.Activity) }),
		output.Col("RESULT", func(a *pb.LifecycleAction) string { return ResultName(a.Result) }),
		output.Col("METADATA", func(a *pb.LifecycleAction) string { return output.Line(a.Metadata) }),
	)...),
}

// HasLaunchJob reports whether the hook, which may be nil, runs a job for launching instances.
func HasLaunchJob(h *pb.LifecycleHook) bool {
	return h.GetJob() != nil && h.Transition == pb.LifecycleHook_LAUNCHING
}

// JobGroupOf returns the full name of the group in which a hook of the named group would run a job.
func JobGroupOf(group string, h *pb.LifecycleHook) string {
	return manifest.FullName(cmp.Or(h.JobGroup, group), NamespaceName(NamespaceIn(group))+"/groups/")
}

func causesCell(h *pb.LifecycleHook) string {
	var names []string
	for _, cause := range h.Causes {
		names = append(names, cause.String())
	}
	return strings.Join(names, ",")
}

func jobPlace(h *pb.LifecycleHook) string {
	switch {
	case h.Job == nil:
		return ""
	case h.Job.InInstance:
		return "instance"
	}
	return "group/" + cmp.Or(h.JobGroup, GroupIn(h.Name))
}

func firstVersionCell(h *pb.LifecycleHook) string {
	switch {
	case h.NextVersion:
		return "next"
	case h.FirstVersion == 0:
		return ""
	}
	return strconv.Itoa(int(h.FirstVersion))
}

// ResultName returns the name of a result, or "" if there is none yet.
func ResultName(r pb.LifecycleHook_Result) string {
	if r == pb.LifecycleHook_RESULT_UNSPECIFIED {
		return ""
	}
	return r.String()
}

// TimeLeft returns the time until the action's deadline, or "" if the action has ended.
func TimeLeft(a *pb.LifecycleAction, now time.Time) string {
	switch {
	case a.EndTime != nil || a.Deadline == nil:
		return ""
	case !a.Deadline.AsTime().After(now):
		return "0s"
	}
	return output.Until(a.Deadline, now)
}
