package days

import (
	"path"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// observation is what the API has last shown of the group.
type observation struct {
	index uint64 // of the log; the API is asked again only after it has grown
	group *pb.Group

	desired, minSize, maxSize   int
	launching, serving, leaving []*worker // the warm pool is in none of them
	stoppingWarm                []*worker // of the warm pool
	canaries                    int       // in service, of a refresh that runs
	launchingCanaries           int
	finishing                   int // among those that leave
	onStandby, withdrawn        int // by the user, and by a refresh
	// isScalingOut is set from a rise of the desired capacity until nothing launches.
	isScalingOut bool
	resizeTime   time.Time // of the last change of the desired capacity
	resizedFrom  int       // the desired capacity before that
}

// history is what the promises remember of an instance.
type history struct {
	state         pb.Instance_State
	openWaits     []*pb.Instance_Wait
	hooksAtStart  []string
	awaited       []string // hooks that have held it
	completed     []string
	hasLaunched   bool
	wasOnStandby  bool
	isRemoved     bool   // by the user
	isForced      bool   // by the user, with --force
	wasUnhealthy  bool   // perhaps, when it left service
	isSignalShown bool   // by the API
	idleTerm      uint64 // in which it last answered that it is idle
	gaveNoAnswer  bool   // to its last busy check
	lastRefusal   string
}

func (d *days) observe() {
	index, _ := d.leader.Applied()
	if index == d.index {
		return
	}
	group := d.getGroup()
	listed := call(d, pb.NewInstanceServiceClient(d).ListInstances, &pb.ListInstancesRequest{Parent: groupName, PageSize: 1000})
	before := d.observation
	minSize, maxSize := resource.Bounds(group)
	d.observation = observation{
		index: index, group: group,
		desired: int(group.GetDesiredCapacity()), minSize: int(minSize), maxSize: int(maxSize),
	}
	for _, instance := range listed.GetInstances() {
		if w := d.workers[path.Base(instance.GetName())]; w != nil {
			d.observeInstance(w, instance)
		}
	}
	d.resizeTime = before.resizeTime
	d.resizedFrom = before.resizedFrom
	if d.desired != before.desired {
		d.resizedFrom = before.desired
		d.resizeTime = time.Now()
	}
	hasRisen := before.isScalingOut || d.desired > before.desired
	d.isScalingOut = hasRisen && len(d.launching) > 0
	d.logChanges(before.group)
}

func (d *days) getGroup() *pb.Group {
	return call(d, pb.NewGroupServiceClient(d).GetGroup, &pb.GetGroupRequest{Name: groupName})
}

func (d *days) observeInstance(w *worker, instance *pb.Instance) {
	w.isSignalShown = instance.GetSignalTime() != nil
	if instance.GetFinishing() {
		d.finishing++
	}
	if instance.GetState() == pb.Instance_TERMINATING_WAIT {
		d.checkVictim(w)
	}
	if w.state != instance.GetState() {
		w.state = instance.GetState()
		d.logf("%s (v%d) is %s %s", w.id, w.version, w.state, instance.GetStatusReason())
	}
	w.openWaits = slices.DeleteFunc(instance.GetWaits(), func(wait *pb.Instance_Wait) bool { return wait.GetEndTime() != nil })
	w.takeAutoWaits()
	d.checkHooks(w)
	if instance.GetPool() == pb.Instance_WARM {
		if w.state == pb.Instance_TERMINATING_PROCEED {
			d.stoppingWarm = append(d.stoppingWarm, w)
		}
		return
	}
	switch w.state {
	case pb.Instance_INITIAL, pb.Instance_PENDING, pb.Instance_PENDING_WAIT, pb.Instance_PENDING_PROCEED:
		d.launching = append(d.launching, w)
		if instance.GetCanary() {
			d.launchingCanaries++
		}
	case pb.Instance_IN_SERVICE:
		d.serving = append(d.serving, w)
		if instance.GetCanary() && d.isRefreshing() {
			d.canaries++
		}
	case pb.Instance_TERMINATING, pb.Instance_TERMINATING_WAIT, pb.Instance_TERMINATING_PROCEED:
		d.leaving = append(d.leaving, w)
	case pb.Instance_STANDBY:
		if w.wasOnStandby {
			d.onStandby++
		} else {
			d.withdrawn++
		}
	default:
	}
}

func (o *observation) isRefreshing() bool {
	refresh := o.group.GetRefresh()
	return refresh != nil && refresh.GetEndTime() == nil
}

// bounded returns the nearest size within the group's bounds.
func (o *observation) bounded(size int) int { return min(max(size, o.minSize), o.maxSize) }

func count(workers []*worker, matches func(*worker) bool) (n int) {
	for _, w := range workers {
		if matches(w) {
			n++
		}
	}
	return n
}
