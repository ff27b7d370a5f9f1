package explain

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
)

const (
	// poolDelay is how long a pool may take to get a new check, and to report its result.
	poolDelay = 4 * time.Second
	// leastPoolTime is the time that any pool gets to fail a target, since only a built-in one tells its pace.
	leastPoolTime = 10 * time.Second
)

// newCheckDoubts is for a group that has just got another check. Until that has had the time to fail, the results of its
// instances are those of the former one. An instance that has entered service since has passed it.
func (t *explainer) newCheckDoubts(platform lifecycle.Platform) (doubts []Doubt) {
	g := t.group
	if g.CheckChangeTime == autoscaling.Never || t.now >= g.CheckChangeTime.Add(timeToFail(g, platform)) {
		return nil
	}
	for i := range t.Instances(g.UID) {
		switch keepsFormerCheck := g.KeptBy(i.Configuration, i.Version) != nil; {
		case !t.serves(i), keepsFormerCheck:
		case i.StateTime > g.CheckChangeTime:
			return nil
		default:
			doubts = []Doubt{{Code: "UNPROVEN", Reason: "its health check has changed, and may still fail"}}
		}
	}
	return doubts
}

// timeToFail returns how long the group's slowest check takes to fail an instance that responds wrongly, or not at all.
func timeToFail(g *autoscaling.Group, platform lifecycle.Platform) (longest time.Duration) {
	for _, b := range g.Balancers {
		pace := platform.Pool(b.Provider, b.Pool).Pace
		round := pace.Interval + cmp.Or(b.HealthTimeout, pace.Timeout)
		longest = max(longest, leastPoolTime, poolDelay+round*time.Duration(pace.Failures))
	}
	if p := g.HealthCheck.Probe; lifecycle.Probes(g) {
		round := max(p.Interval, p.Timeout)
		longest = max(longest, round*time.Duration(p.UnhealthyThreshold)+p.Timeout+time.Second)
	}
	return longest
}
