package lifecycle

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A broken host is often the emptiest one, and so attracts every launch. But a broken configuration
// fails on every host. So a failure counts against the host only if the configuration serves elsewhere.
// That witness may be older than a fault of the program, which would then keep one rented host after another.

// blameHost records a failed launch on the instance's host. It reports false if the host is not at fault.
func blameHost(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) bool {
	was := tx.Host(i.Provider, i.Host)
	if was == nil || !servesElsewhere(tx.Reader, i) {
		return false
	}
	if others := otherFailedHosts(tx.Reader, i); len(others) > 0 && clearsRentedHost(tx.Reader, was, i) {
		for _, id := range append(others, was.ID) {
			if h := tx.Host(i.Provider, id); h.IsBought() && h.LaunchFailures > 0 && !h.IsBroken() {
				RecoverHost(tx, h)
			}
		}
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

// otherFailedHosts returns the other hosts on which the group's launches have failed since the last one that worked.
func otherFailedHosts(r fsm.Reader, i *autoscaling.Instance) (hosts []string) {
	left := r.Group(i.Group).LaunchFailures
	for _, all := range []iter.Seq[*autoscaling.Instance]{r.Instances(i.Group), r.FinalInstances(i.Group)} {
		seen := 0
		for other := range all {
			if seen++; left == 0 || seen > maxWitnesses {
				break
			}
			if other.Failure() == "" {
				continue
			}
			left--
			if other.Host != i.Host && other.Version == i.Version {
				hosts = append(hosts, other.Host)
			}
		}
	}
	return hosts
}

// clearsRentedHost reports whether a launch that has failed on several hosts is the program's fault. Rented hosts have
// one image, so they may all be at fault, unless that image runs instances or it was a hook that failed the launch.
func clearsRentedHost(r fsm.Reader, h *autoscaling.Host, i *autoscaling.Instance) bool {
	machine := r.Instance(h.Bought.Group, autoscaling.InstanceID(h.ID))
	if machine == nil {
		return false
	}
	isFailedByHook := i.State == autoscaling.PendingWait && i.MachineRunning
	return isFailedByHook || imageServes(r, machine)
}

// imageServes reports whether an instance is in service on a rented host with the machine's version.
func imageServes(r fsm.Reader, machine *autoscaling.Instance) bool {
	for g := range r.LiveGroups() {
		seen := 0
		for i := range r.Instances(g.UID) {
			host := r.Instance(machine.Group, autoscaling.InstanceID(i.Host))
			hasImage := host != nil && host.Configuration == machine.Configuration && host.Version == machine.Version
			if hasImage && assess.IsWorking(r, i) {
				return true
			}
			if seen++; seen == maxWitnesses {
				break
			}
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
