package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
)

// KindStepFailing is an instance whose current step fails again and again, before its deadline.
const KindStepFailing = "STEP_FAILING"

// reportedAttempts take about 7 s.
const reportedAttempts = 5

func stepKeepsFailing(i *autoscaling.Instance) bool {
	return i.Attempts >= reportedAttempts && !i.State.Final() &&
		i.StatusReason != note.MachineStarting() && i.StatusReason != note.StillRunning() // these are only slow
}

func (f *finder) stepFailing(g *autoscaling.Group, i *autoscaling.Instance) Finding {
	found := Finding{
		Kind: KindStepFailing, Severity: Warning, Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID),
		Problem: fmt.Sprintf("instance %s has failed %s %s", i.ID, countOf(i.Attempts, "time"), describePosition(i)),
		Cause:   i.StatusReason.String(), Since: i.StateTime,
		Next: "the service tries again at " + formatTime(max(i.RetryTime, f.now)), Command: f.inspectCommand(g, i),
	}
	if i.StatusReason.SameCode(note.LaunchWaits("")) {
		found.Problem = fmt.Sprintf("instance %s is held %s", i.ID, describePosition(i))
	}
	if failed := instanceFailure(f.Reader, g, i, i.StatusReason); failed.cause().advice != "" {
		found.explainBy(failed)
	}
	return found
}

// inspectCommand returns the command that shows why the calls for an instance fail.
func (f *finder) inspectCommand(g *autoscaling.Group, i *autoscaling.Instance) string {
	if f.Host(i.Provider, i.Host).IsBroken() {
		return asctl("default", "host", "describe", i.Provider+"/"+i.Host)
	}
	return asctl(g.Namespace, "instance", "describe", g.ID+"/"+string(i.ID))
}

// brokenHosts names those of the group's provider.
func (t *explainer) brokenHosts() {
	provider := assess.ProviderOf(t.Reader, t.group)
	for h := range t.Hosts(provider) {
		if h.Provider == provider && h.IsBroken() {
			t.add(Problem, h.LaunchError.String(), 0)
		}
	}
}
