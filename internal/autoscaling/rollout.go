package autoscaling

import "time"

// Rollout configures the refreshes of a group.
type Rollout struct {
	// OnChange starts a refresh when the version that the group names changes.
	OnChange         bool          `cbor:"1,keyasint,omitempty"`
	Canaries         int32         `cbor:"2,keyasint,omitempty"`
	Checkpoints      []int32       `cbor:"3,keyasint,omitempty"` // ascending percentages of desired
	CheckpointDelay  time.Duration `cbor:"4,keyasint,omitempty"`
	RequireApproval  bool          `cbor:"5,keyasint,omitempty"`
	BakeTime         time.Duration `cbor:"6,keyasint,omitempty"`
	MaxErrorPercent  float64       `cbor:"7,keyasint"` // 100: errors are not compared
	MaxLatencyFactor float64       `cbor:"8,keyasint"` // 0: latency is not compared
	AutoRollback     bool          `cbor:"9,keyasint,omitempty"`
	// PreDeploy has to succeed with each version before anything else of it starts.
	PreDeploy *JobSpec `cbor:"10,keyasint,omitempty"`
	// Watch has the ids of groups of the namespace whose responses judge a refresh, too. They need not exist.
	Watch []string `cbor:"11,keyasint,omitempty"`
	// ProbePath is what the leader requests from a version without visitors; "": the root of the host name. It may be NoProbePath.
	ProbePath string `cbor:"12,keyasint,omitempty"`
}

// DefaultRollout returns the settings of a group that has none.
func DefaultRollout() Rollout {
	return Rollout{
		Canaries: 1, CheckpointDelay: 30 * time.Second, BakeTime: 30 * time.Second, MaxErrorPercent: 5, AutoRollback: true,
	}
}

// RolloutOrDefault returns the settings that the group's refreshes follow.
func (g *GroupSpec) RolloutOrDefault() Rollout {
	if g.Rollout == nil {
		return DefaultRollout()
	}
	return *g.Rollout
}

// RefreshesOnChange reports whether a change of the named version starts a refresh.
func (g *GroupSpec) RefreshesOnChange() bool { return g.Rollout != nil && g.Rollout.OnChange }

func checkRollout(r *Rollout) error {
	if r == nil {
		return nil
	}
	if err := first(
		checkRange("rollout.canaries", r.Canaries, 1, 20),
		checkCount("rollout.checkpoints", len(r.Checkpoints), 10),
		checkRange("rollout.checkpoint_delay", r.CheckpointDelay, 0, maxDuration),
		checkRange("rollout.bake_time", r.BakeTime, 0, maxDuration),
		checkWatch(r.Watch),
		checkProbePath(r.ProbePath),
	); err != nil {
		return err
	}
	for n, percent := range r.Checkpoints {
		field := entry("rollout.checkpoints", n)
		if err := checkRange(field, percent, 1, 99); err != nil {
			return err
		}
		if n > 0 && percent <= r.Checkpoints[n-1] {
			return FieldErrorf(field, "%d follows %d: checkpoints must be in ascending order", percent, r.Checkpoints[n-1])
		}
	}
	// The comparisons are false for NaN.
	if valid := r.MaxErrorPercent >= 0 && r.MaxErrorPercent <= 100; !valid {
		return FieldErrorf("rollout.max_error_percent", "%v must be from 0 to 100", r.MaxErrorPercent)
	}
	if valid := r.MaxLatencyFactor == 0 || r.MaxLatencyFactor > 1 && r.MaxLatencyFactor <= 1000; !valid {
		return FieldErrorf("rollout.max_latency_factor", "%v must be above 1 and at most 1000, or 0 not to compare latency",
			r.MaxLatencyFactor)
	}
	return nil
}

func checkProbePath(path string) error {
	const field = "rollout.probe_path"
	if path != "" && path != NoProbePath && !isRequestPath(path) {
		return FieldErrorf(field, "must be a path that begins with /, such as /login, or %s, not %q", NoProbePath, path)
	}
	return checkLength(field, path, 0, 1024)
}
