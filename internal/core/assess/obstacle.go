package assess

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
)

// Obstacle is what keeps a launch or a replacement back. Decisions act on it, and explanations print it. A nil Obstacle
// is none. Obstacles may be shared, and are never changed.
type Obstacle struct {
	Kind     ObstacleKind
	Why      note.Note
	Wake     autoscaling.Time       // when to check again; 0: when the group changes
	Instance autoscaling.InstanceID // that it is about, if any
	Cause    disruption.Cause       // of the replacement that it keeps back, with ByProtection and ByFreedRoom
}

// ObstacleKind is a kind of obstacle, or a set of them.
type ObstacleKind uint64

// The obstacles to any launch, in the order in which ObstacleOf looks for them.
const (
	ByConfiguration ObstacleKind = 1 << iota
	ByPause
	ByLaunchSuspension
	ByDeletion
	ByProvider
	ByPredecessor // of an exclusive group
	ByPreDeploy
	ByFailedPreDeploy
	ByLaunchLimit
	ByRentalLimit
	ByBackoff
	ByQuota
	ByFreedRoom // others are leaving it
	ByComingHost
	ByFullHosts
	ByVolume
	ByMeasurement // growth waits for the group's first one
	ByTrialLaunch // after many failures, one launch is under way

	// Obstacles that depend on how much is launched, or on single instances.

	ByRemovals // leaving instances use the runaway bound
	ByWeight
	ByCrashLoop
	ByUnhealthyLoop
	ByRestore
	ByStart // an instance is on its way into service
	ByTurn  // nothing is wrong, but something else comes first

	// Obstacles to replacements.

	ByTerminateSuspension
	ByReplaceSuspension
	ByProtection
	ByStandby
	ByStorm
	ByComeback // of machines after a resume
	ByRefresh
	BySurge
	ByImage
	ByReplacement // it is starting
)

// Sets of kinds.
const (
	// Halts are what callers have ordered.
	Halts = ByPause | ByLaunchSuspension | ByDeletion
	// Barriers keep instances from being recorded; see BarrierOf.
	Barriers = ByPredecessor | ByPreDeploy | ByFailedPreDeploy
	// Delays follow failures or many launches, and end at the obstacle's Wake.
	Delays = ByLaunchLimit | ByRentalLimit | ByBackoff
	// LackOfHosts says that no host can take the instance now.
	LackOfHosts = ComingRoom | ByFullHosts | ByVolume | ByMeasurement
	// ComingRoom says that one soon can.
	ComingRoom = ByFreedRoom | ByComingHost
	// Queueing obstacles are waited for in an activity, which keeps its capacity in ToLaunch.
	Queueing = Barriers | ComingRoom | ByMeasurement
)

const (
	// HostsInterval is how often a host group decides, and groups that wait for it look: neither wakes the other.
	HostsInterval = time.Second
	// RoomInterval is how soon a group looks for room on hosts, or in the quota, again: what other groups free does
	// not wake it.
	RoomInterval = 5 * time.Second
)

var conditionReasons = map[ObstacleKind]string{
	ByConfiguration:    "NO_CONFIGURATION",
	ByLaunchSuspension: "LAUNCH_SUSPENDED_BY_REQUEST",
	ByProvider:         "PROVIDER_UNREACHABLE",
	ByPredecessor:      "EXCLUSIVE",
	ByPreDeploy:        "PRE_DEPLOY",
	ByFailedPreDeploy:  "PRE_DEPLOY_FAILED",
	ByLaunchLimit:      "LAUNCH_LIMIT",
	ByRentalLimit:      "BACK_OFF",
	ByBackoff:          "BACK_OFF",
	ByQuota:            "QUOTA_REACHED",
	ByFreedRoom:        "ROOM_BEING_FREED",
	ByComingHost:       "HOST_ON_ITS_WAY",
	ByFullHosts:        "HOSTS_FULL",
	ByVolume:           "HOSTS_FULL",
	ByWeight:           "TOO_HEAVY",
	ByCrashLoop:        "CRASH_LOOP",
	ByUnhealthyLoop:    "UNHEALTHY_LOOP",
}

// Reason returns the reason of the condition that shows the kind; "": it needs none, or has a condition of its own.
func (k ObstacleKind) Reason() string { return conditionReasons[k] }

// AwaitsRoom reports whether the condition is that of a group for which room is on its way.
func AwaitsRoom(c autoscaling.Condition) bool {
	return c.Reason == ByFreedRoom.Reason() || c.Reason == ByComingHost.Reason()
}

// Is reports whether there is an obstacle, and it is of one of the kinds.
func (o *Obstacle) Is(kinds ObstacleKind) bool { return o != nil && o.Kind&kinds != 0 }

// Note returns Why, or "" if there is no obstacle.
func (o *Obstacle) Note() note.Note {
	if o == nil {
		return ""
	}
	return o.Why
}

// Until returns Wake, or 0 if there is no obstacle.
func (o *Obstacle) Until() autoscaling.Time {
	if o == nil {
		return 0
	}
	return o.Wake
}

// Waits reports whether launches wait for the obstacle. At one that only a caller can lift, activities fail instead.
func (o *Obstacle) Waits() bool { return o.Is(^ByFailedPreDeploy) }
