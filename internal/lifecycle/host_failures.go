package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// A broken host is often the emptiest one, and so attracts every launch. But a broken configuration
// fails on every host. So a failure counts against the host only if the configuration serves elsewhere.

// blameHost records a failed launch on the instance's host. It reports false if the host is not at fault.
func blameHost(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) bool {
	was := tx.Host(i.Provider, i.Host)
	if was == nil || !servesElsewhere(tx.Reader, i) {
		return false
	}
	if was.Rests(tx.Now()) {
		return true // it is of the same wave
	}
	h := *was
	h.LaunchFailures++
	h.LaunchError = reason
	if h.IsDegraded() {
		restHost(tx, &h)
		EmitHost(tx, &h, note.HostDegraded(h.ID, h.LaunchFailures, reason))
	}
	tx.PutHost(&h)
	return true
}

// maxWitnesses bounds the instances that servesElsewhere looks at.
const maxWitnesses = 100

// servesElsewhere reports whether an instance of the same configuration version is healthy on another host.
func servesElsewhere(r fsm.Reader, i *autoscaling.Instance) bool {
	seen := 0
	for other := range r.Instances(i.Group) {
		if other.State == autoscaling.InService && other.Health != autoscaling.HealthUnhealthy && other.Host != i.Host &&
			other.Configuration == i.Configuration && other.Version == i.Version {
			return true
		}
		if seen++; seen == maxWitnesses {
			break
		}
	}
	return false
}

// restHost keeps launches away from a degraded host, longer after each failure.
func restHost(tx *fsm.Tx, h *autoscaling.Host) {
	h.RetryTime = tx.Now().Add(placement.BackoffDelay(h.ID, h.LaunchFailures-autoscaling.DegradedAfter+1))
}

// tryHost records that a launch begins on a host. If the host is degraded, no other one follows until the
// launch has worked or a longer pause is over.
func tryHost(tx *fsm.Tx, provider, id string) {
	was := tx.Host(provider, id)
	if was == nil || !was.IsDegraded() {
		return
	}
	h := *was
	h.LaunchFailures++
	restHost(tx, &h)
	tx.PutHost(&h)
}

// forgiveHost ends what failed launches on the instance's host hold back.
func forgiveHost(tx *fsm.Tx, i *autoscaling.Instance) {
	was := tx.Host(i.Provider, i.Host)
	if was == nil || was.LaunchFailures == 0 || was.IsBroken() { // the machine may be older than the fault
		return
	}
	RecoverHost(tx, was)
}

// RecoverHost lets the host take launches again.
func RecoverHost(tx *fsm.Tx, was *autoscaling.Host) {
	h := *was
	h.LaunchFailures, h.LaunchError, h.RetryTime = 0, "", 0
	tx.PutHost(&h)
	if was.IsDegraded() {
		EmitHost(tx, &h, note.HostRecovered(h.ID))
	}
}
