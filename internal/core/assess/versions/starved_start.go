package versions

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// A start is starved if the kernel kills the instance because its host is out of memory. Group.StarvedStart then holds a guess
// of the memory that the version needs, so that the next launch looks for a host with that much room. The guess is dropped once
// an instance of the version has served for ShortService, which is the proof that it can start.

// ProofTime returns when the first instance of the version in service has served for ShortService; Never if there is none.
func ProofTime(r fsm.Reader, group autoscaling.UID, digest string) (proof autoscaling.Time) {
	version := MatchVersion(r, digest)
	for i := range r.Instances(group) {
		if i.State == autoscaling.InService && !i.Stopped && version.Matches(i) {
			proof = autoscaling.Earliest(proof, i.StateTime.Add(ShortService))
		}
	}
	return proof
}

// StarvedNeed returns the memory in MiB that the version needs because a start was killed for lack of it, or 0.
func StarvedNeed(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) int32 {
	if g.StarvedStart == nil || g.StarvedStart.Digest != v.Digest {
		return 0
	}
	return g.StarvedStart.MiB
}

// StarvedStartIsOver reports whether the group's guess can be dropped, and when to check again; 0: when something changes.
func StarvedStartIsOver(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (bool, autoscaling.Time) {
	if g.StarvedStart == nil {
		return false, 0
	}
	proof := ProofTime(r, g.UID, g.StarvedStart.Digest)
	if proof != autoscaling.Never && proof <= now || g.Desired == 0 {
		return true, 0
	}
	return false, proof
}
