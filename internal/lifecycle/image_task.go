package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// HasRunTask reports whether the group is a task that has run with the version's content, and so does not run again for
// another image under its tag.
func HasRunTask(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return IsTask(g) && !g.NeedsPreDeploy(v.Digest)
}

// JobOfTask returns the job in which such a task has run, if that is still known and has recorded its image, or nil.
func JobOfTask(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Instance {
	job := r.Instance(g.UID, g.PreDeploys.Job)
	hasContent := MatchVersion(r, v.Digest)
	if !HasRunTask(g, v) || job == nil || job.ImageDigest == "" || !hasContent.Matches(job) {
		return nil
	}
	return job
}

// WithImageOfTask returns the group with the pin that its task has run with. A refresh of all instances renews the pin,
// and runs nothing.
func WithImageOfTask(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Group {
	c := *g
	pin := g.PinOf(v.Digest)
	if job := JobOfTask(r, g, v); job != nil && pin.Refresh != 0 {
		pin.ImageDigest = job.ImageDigest
		setPin(r, &c, pin)
	}
	return &c
}
