package admission

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// ObstacleOf returns the first obstacle to the group's next launch, or nil. Callers name the kinds that they ignore,
// which then cost nothing; ^kinds asks for these kinds alone.
func ObstacleOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, ignored assess.ObstacleKind) *assess.Obstacle {
	for _, check := range [...]struct {
		kinds assess.ObstacleKind
		find  func(fsm.Reader, *autoscaling.Group, autoscaling.Time) *assess.Obstacle
	}{
		{assess.ByConfiguration, missingConfiguration},
		{assess.ByPause, pause},
		{assess.ByLaunchSuspension, LaunchSuspension},
		{assess.ByDeletion, deletion},
		{assess.ByProvider, unreachableProvider},
		{assess.ByPredecessor, Predecessor},
		{assess.ByPreDeploy | assess.ByFailedPreDeploy, preDeploy},
		{assess.ByLaunchLimit, launchLimit},
		{assess.ByRentalLimit, rentalLimit},
		{assess.ByBackoff, backoff},
		{assess.ByBackoff, futileBackoff},
		{assess.ByQuota, reachedQuota},
		{assess.ComingRoom | assess.ByFullHosts | assess.ByVolume, LackOfHosts},
		{assess.ByMeasurement, FirstMeasurement},
		{assess.ByTrialLaunch, trialLaunch},
	} {
		if check.kinds&^ignored == 0 {
			continue
		}
		if o := check.find(r, g, now); o.Is(^ignored) {
			return o
		}
	}
	return nil
}

func missingConfiguration(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if _, problem := assess.ResolveConfiguration(r, g); problem != nil {
		return &assess.Obstacle{Kind: assess.ByConfiguration, Why: problem.Note}
	}
	return nil
}

func pause(_ fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if g.State != autoscaling.GroupPaused {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByPause, Why: note.GroupPaused(g.ID)}
}

// LaunchSuspension returns the obstacle of a group whose process LAUNCH is suspended, or nil.
func LaunchSuspension(_ fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	return Suspension(g, autoscaling.ProcessLaunch, assess.ByLaunchSuspension)
}

// Suspension returns an obstacle of the kind if the process is suspended, or nil.
func Suspension(g *autoscaling.Group, p autoscaling.Process, kind assess.ObstacleKind) *assess.Obstacle {
	if !assess.Suspends(g, p) {
		return nil
	}
	return &assess.Obstacle{Kind: kind, Why: note.TheProcessIsSuspended(p)}
}

func deletion(_ fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if g.State == autoscaling.GroupActive || g.State == autoscaling.GroupPaused {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByDeletion, Why: note.GroupIsDeleted()}
}

func unreachableProvider(_ fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if !assess.HasCondition(g, autoscaling.ConditionProviderDown) {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByProvider, Why: note.ProviderDown()}
}

// Predecessor returns the obstacle of an exclusive group whose last machine is not gone yet, or nil.
func Predecessor(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if why := DescribePredecessor(r, g, ""); why != "" {
		return &assess.Obstacle{Kind: assess.ByPredecessor, Why: why}
	}
	return nil
}

func preDeploy(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	return PreDeployBarrier(r, g)
}

// rentalLimit returns the obstacle of a group that may not rent another host yet, or nil. It also returns nil if a backoff
// lasts longer, so that the backoff is reported.
func rentalLimit(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	limit := assess.RentalLimitOf(r, g, now)
	if !limit.Holds(now) {
		return nil
	}
	if until, _ := backedOffUntil(r, g, now); !limit.Holds(until) {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByRentalLimit, Why: note.NextLaunch(limit.Next, limit.Why), Wake: limit.Next}
}

func backoff(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	until, last := backedOffUntil(r, g, now)
	if until == 0 {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByBackoff, Why: note.NextLaunch(until, last), Wake: until}
}

func reachedQuota(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	if RoomInQuota(r, g) > 0 {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByQuota, Why: DescribeInstanceQuota(r, g), Wake: now.Add(assess.RoomInterval)}
}

func trialLaunch(r fsm.Reader, g *autoscaling.Group, _ autoscaling.Time) *assess.Obstacle {
	if AllowedLaunches(r, g, 1) > 0 {
		return nil
	}
	return &assess.Obstacle{Kind: assess.ByTrialLaunch, Why: note.OneLaunchAtATime(g.LastLaunchError)}
}

// AllowedLaunches returns how many of n launches may be recorded now. While LAUNCH_SUSPENDED holds, a group tries
// one at a time.
func AllowedLaunches(r fsm.Reader, g *autoscaling.Group, n int32) int32 {
	if !assess.HasCondition(g, autoscaling.ConditionLaunchSuspended) {
		return n
	}
	return min(n, max(0, 1-assess.LaunchingCount(r.Counts(g.UID))))
}
