package explain

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// KindInstancesIdle is the finding about instances that get almost nothing while others are full.
const KindInstancesIdle = "INSTANCES_IDLE"

const (
	// An instance is idle if it has been in service for idleAfter, and has idleClientShare of a full one's clients.
	idleAfter       = 30 * time.Second
	idleClientShare = 0.1
	// Without a queue, an instance counts as full with fullConnections, or at fullCPU percent.
	fullConnections = 4
	fullCPU         = 80
)

// InstanceUse is what the leader has measured of single instances. assess.Platform implements it.
type InstanceUse interface {
	Load(autoscaling.InstanceID) (percent float64, known bool)
	Clients(autoscaling.InstanceID) autoscaling.Clients
}

// idleInstances adds a finding if clients stay with some instances, so that the others do not help.
func (f *finder) idleInstances(g *autoscaling.Group, seen Requests) {
	if seen.Use == nil || g.Refresh.Runs() {
		return
	}
	idle, serving := f.countIdle(g, seen)
	if idle == 0 {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindInstancesIdle, Severity: Notice, Resource: name, Group: name,
		Problem: fmt.Sprintf("almost no traffic goes to %d of %d instances, while others are full", idle, serving),
		Cause:   "clients keep long connections, and the balancer distributes only new ones",
		Next:    "the load spreads as clients reconnect; a maximum age for connections in the program makes them do so",
		Command: asctl(g.Namespace, "instance", "list", g.ID),
	}
	if g.KeepsClients() {
		found.Cause = "the group's affinity keeps each client with its instance"
		found.Next = "only new clients go to the others; give each instance more workers, " +
			"or keep sessions in a shared store and remove the affinity"
	}
	if seen.Queue.waitsForSomeInstances() {
		found.Severity = Warning
	}
	f.add(found)
}

// countIdle compares the instances that a balancer would use with the fullest one whose clients cannot move.
func (f *finder) countIdle(g *autoscaling.Group, seen Requests) (idle, serving int) {
	var fullest float64
	var counts []float64
	for i := range f.Instances(g.UID) {
		if i.State != autoscaling.InService {
			continue
		}
		serving++
		clients := seen.Use.Clients(i.ID)
		cpu, _ := seen.Use.Load(i.ID)
		isFull := seen.Queue.waitsForSomeInstances() || clients.Open >= fullConnections || cpu >= fullCPU
		hasLongConnections := clients.Open >= 0.5 && clients.Rate < clients.Open/idleAfter.Seconds()
		keepsThem := g.KeepsClients() || hasLongConnections
		if isFull && keepsThem {
			fullest = max(fullest, clients.Count())
		}
		isUsable := i.Health != autoscaling.HealthUnhealthy && failingCheck(g, i) == ""
		if isUsable && seen.Time.Sub(i.StateTime) >= idleAfter {
			counts = append(counts, clients.Count())
		}
	}
	for _, count := range counts {
		if seen.IsTCP { // short connections are not counted by instance, and go to all in turn
			count += seen.All / RequestWindow.Seconds() / float64(serving)
		}
		if count < idleClientShare*fullest {
			idle++
		}
	}
	return idle, serving
}
