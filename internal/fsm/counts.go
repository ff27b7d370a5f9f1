package fsm

import "github.com/asctl/as/internal/autoscaling"

// Counts has the numbers of a group's instances.
type Counts struct {
	// ByState leaves out the instances that are Warming.
	ByState   [autoscaling.StateCount]int32
	Unhealthy int32 // live and UNHEALTHY
	// Doubted instances are in service and UNHEALTHY although the provider lists their
	// machines as running and their hosts are not lost.
	Doubted  int32
	Counted  int32 // towards desired, in instances
	Live     int32 // not final
	Existing int32 // not final, without those on lost hosts
	Capacity int32 // weights of the counted ones
	Serving  int32 // weights of those in service
	Lost     int32 // weights of the counted ones that were given up with their host
	// Usage is what the instances use of the group's runaway bound.
	Usage autoscaling.Usage
	// Balanced instances are live and have an attachment to a load balancer, in any state.
	Balanced int32
	// Replacing instances are being launched to replace another one.
	Replacing int32
	// WithDeadline instances have to be gone by a time.
	WithDeadline int32
	// ToLaunch and ToRemove are the capacity that running activities have still to launch
	// and to remove. One of them is 0.
	ToLaunch, ToRemove int32
	// Warm instances are in the warm pool or on their way into it. Warming are those of them before PARKING.
	// WarmLeaving instances were in it and are being deleted.
	Warm, Warming, WarmLeaving int32
	// Jobs are not final. Of the other numbers, only Existing includes them.
	Jobs int32
}

// Launching returns the number of instances on their way into service.
func (c Counts) Launching() int32 {
	by := c.ByState
	return by[autoscaling.Initial] + by[autoscaling.Pending] + by[autoscaling.PendingWait] + by[autoscaling.PendingProceed]
}

// addActivity adds what the activity has still to do (by = 1) or subtracts it (by = -1).
func (c *Counts) addActivity(a *autoscaling.Activity, by int32) {
	c.ToLaunch += by * a.ToLaunch
	c.ToRemove += by * a.ToRemove
}

// add adds an instance (by = 1) or subtracts it (by = -1).
func (c *Counts) add(i *autoscaling.Instance, by int32) {
	if i.Warm && i.State.Launching() {
		c.Warming += by
	} else if int(i.State) < len(c.ByState) {
		c.ByState[i.State] += by
	}
	if i.State.Final() {
		return
	}
	c.Live += by
	if i.Warm && i.State.LeavingForGood() {
		c.WarmLeaving += by
	} else if i.Warm {
		c.Warm += by
	}
	if !i.HostLost {
		c.Existing += by
	}
	if i.Health == autoscaling.HealthUnhealthy {
		c.Unhealthy += by
		if i.State == autoscaling.InService && i.UnhealthySource() != autoscaling.SourceProvider &&
			i.UnhealthySource() != autoscaling.SourceHost {
			c.Doubted += by
		}
	}
	if i.Counted() {
		c.Counted += by
		c.Capacity += by * max(i.Weight, 1)
		if i.State == autoscaling.InService {
			c.Serving += by * max(i.Weight, 1)
		}
		if i.HostLost {
			c.Lost += by * max(i.Weight, 1)
		}
	}
	var usage autoscaling.Usage
	usage.Add(i)
	c.Usage.Bound += by * usage.Bound
	c.Usage.LeavingServed += by * usage.LeavingServed
	c.Usage.Finishing += by * usage.Finishing
	if len(i.Balancers) > 0 {
		c.Balanced += by
	}
	if i.Replacing() {
		c.Replacing += by
	}
	if i.RemovalDeadline() != nil {
		c.WithDeadline += by
	}
}
