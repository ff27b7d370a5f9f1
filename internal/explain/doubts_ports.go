package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/explain/readiness"
)

// poolDoubts is for a group whose instances all fail the check of a pool, or the probe. Within their grace period, or
// without the health check BALANCER, nothing calls them unhealthy.
func (t *explainer) poolDoubts() (doubts []Doubt) {
	for i := range t.Instances(t.group.UID) {
		switch check := t.failedCheck(i); {
		case !t.serves(i):
		case check == "":
			return nil
		case doubts == nil:
			doubts = []Doubt{{Code: readiness.MachineDown, Reason: fmt.Sprintf("instance %s fails %s, and no other passes", i.ID, check)}}
		}
	}
	return doubts
}

// failedCheck names a check that the instance fails, or returns "".
func (t *explainer) failedCheck(i *autoscaling.Instance) string {
	switch {
	case i.FailingPool() != nil:
		return "the check of pool " + i.FailingPool().Pool
	case i.ProbeChecked && !i.ProbeHealthy && assess.Probes(t.group.For(i)):
		return "its probe"
	}
	return ""
}

// portDoubts is for a group without an open port, whose version is known to open one.
func (t *explainer) portDoubts() []Doubt {
	g := t.group
	if len(g.ServiceNames) == 0 {
		return nil
	}
	first := t.firstServing()
	names := nameStatusOf(t.Reader, g)
	if first == nil || len(names.open) > 0 || len(names.closed) == 0 || !t.hasListened(first) {
		return nil
	}
	if t.now.Sub(first.StateTime) < settleTime { // it is STARTING
		return nil
	}
	return []Doubt{{Code: readiness.MachineDown, Reason: "nothing listens on " + describePorts(names.closed) + " yet"}}
}

// hasListened reports whether an instance of the same version has opened a port.
func (t *explainer) hasListened(i *autoscaling.Instance) bool {
	v := t.ConfigurationVersion(i.Configuration, i.Version)
	if v == nil {
		return false
	}
	f := t.group.Refresh
	isListeningSource := t.isJustRolledBack() && f.HadOpenPorts && f.Source.Digest == v.Digest
	return isListeningSource || t.group.ListeningDigest == v.Digest
}

// shouldListen reports whether more than its image suggests that the instance opens a port.
func (t *explainer) shouldListen(i *autoscaling.Instance) bool {
	if v := t.ConfigurationVersion(i.Configuration, i.Version); v != nil && len(v.Template.Ports) > 0 {
		return true
	}
	for other := range t.Groups(t.group.Namespace) {
		if other.DependsOn(t.group.ID) {
			return true
		}
	}
	return addressersOf(t.Reader, t.group.Namespace).address(t.group)
}
