package explain

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
)

// Kinds of findings about the way of requests to instances.
const (
	KindCheckFailing      = "CHECK_FAILING"
	KindNoHealthyInstance = "NO_HEALTHY_INSTANCE"
	KindEndpointUnusable  = "ENDPOINT_UNUSABLE"
)

// failingAfter is how long an instance fails a check before that is a finding.
const failingAfter = time.Minute

// failingCheck names a check that the instance in service fails; "" if there is none.
func failingCheck(g *autoscaling.Group, i *autoscaling.Instance) string {
	switch pool := i.FailingPool(); {
	case i.State != autoscaling.InService || i.Stopped:
		return ""
	case i.Check == autoscaling.CheckFailing:
		return "its machine's own health check"
	case pool != nil:
		return "the check of pool " + pool.Provider + "/" + pool.Pool
	case failsProbe(g, i):
		return "the group's probe"
	}
	return ""
}

func failsProbe(g *autoscaling.Group, i *autoscaling.Instance) bool {
	return assess.Probes(g.For(i)) && i.ProbeChecked && !i.ProbeHealthy
}

// failing adds an instance that has failed a check for long without being marked unhealthy.
func (f *finder) failing(g *autoscaling.Group, i *autoscaling.Instance, add func(Finding)) {
	check := failingCheck(g, i)
	if check == "" || i.Health == autoscaling.HealthUnhealthy || f.now < i.FailingSince().Add(failingAfter) {
		return
	}
	found := Finding{
		Kind: KindCheckFailing, Severity: Warning, Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID),
		Problem: fmt.Sprintf("instance %s fails %s", i.ID, check), Since: i.FailingSince(),
	}
	found.explainBy(checkFailure(f.Reader, g, i))
	if found.class != "host" {
		found.Command = f.instanceLogsCommand(g, i, "--tail", "20")
	}
	switch byMachine := i.Check == autoscaling.CheckFailing; {
	case byMachine && !i.HeedsCheck:
		found.Next = "it stays in service, because its version of the configuration is from before the upgrade; " +
			"the check counts for instances of a new version"
	case !byMachine && i.FailingPool() != nil && !assess.ChecksBy(g.For(i), autoscaling.HealthBalancer):
		found.Next = "it is not replaced unless health_check.types has BALANCER"
	case assess.Suspends(g, autoscaling.ProcessHealthCheck):
		found.Next = "it is not replaced while the process HEALTH_CHECK is suspended"
	default:
		found.Next = "it is marked unhealthy when its grace period ends, at " + formatTime(i.GraceUntil)
	}
	add(found)
}

// unreachable adds an instance in service whose requests go nowhere, or may go to another one.
func (f *finder) unreachable(g *autoscaling.Group, i *autoscaling.Instance, add func(Finding)) {
	if i.State != autoscaling.InService || i.Stopped {
		return
	}
	other, why := assess.EndpointConflict(f.Reader, i)
	problem := "requests can reach another machine in the place of instance %s, or the reverse"
	if other == nil {
		why, problem = assess.UnreachablePort(f.Reader, i), "instance %s cannot be reached"
	}
	if why != "" {
		add(Finding{
			Kind: KindEndpointUnusable, Severity: Error, Resource: autoscaling.InstanceResource(g.Namespace, g.ID, i.ID),
			Problem: fmt.Sprintf(problem, i.ID), Cause: why.String(), Next: "it stays so until the instance is replaced",
			Command: asctl(g.Namespace, "instance", "remove", g.ID+"/"+string(i.ID)),
		})
	}
}

// allFailing adds a group whose instances in service all fail a check. Its requests fail, so this does not wait.
func (f *finder) allFailing(g *autoscaling.Group) {
	var first *autoscaling.Instance
	for i := range f.Instances(g.UID) {
		switch {
		case i.State != autoscaling.InService || i.Stopped:
		case i.FailingPool() == nil && !failsProbe(g, i) && (i.Check != autoscaling.CheckFailing || !i.HeedsCheck):
			return
		case first == nil:
			first = i
		}
	}
	if first == nil {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindNoHealthyInstance, Severity: Error, Resource: name, Group: name, Since: first.FailingSince(),
		Problem: "every instance in service fails a health check, such as " + failingCheck(g, first),
		Next:    "requests are likely to fail until one passes", Command: f.groupLogsCommand(g),
	}
	found.explainBy(checkFailure(f.Reader, g, first))
	f.add(found)
}
