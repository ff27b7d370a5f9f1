package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// HasRunTask reports whether the group is a task that has run with the version's content, and so does not run again for
// another image under its tag.
func HasRunTask(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) bool {
	return g.IsTask() && !g.NeedsPreDeploy(v.Digest)
}

// RecordPreDeployImage notes the image of a machine that has just been created, if that is for its group's preDeploy job.
func RecordPreDeployImage(tx *fsm.Tx, job *autoscaling.Instance, imageID string) {
	if imageID == "" || tx.Group(job.Group).PreDeploys.Job != job.ID {
		return
	}
	tx.ChangeGroup(job.Group, func(g *autoscaling.Group) bool {
		v := tx.ConfigurationVersion(job.Configuration, job.Version)
		if v != nil {
			g.PreDeploys.Image = &autoscaling.JobImage{Content: v.Digest, Host: job.Host, ID: imageID, Digest: job.ImageDigest}
		}
		return v != nil
	})
}

// ImageOfTask returns the image with which a task has run the version's content, or nil.
func ImageOfTask(g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.JobImage {
	if image := g.PreDeploys.Image; image != nil && image.Content == v.Digest && HasRunTask(g, v) {
		return image
	}
	return nil
}

// WithImageOfTask returns the group with the pin that its task has run with. A refresh of all instances renews the pin,
// and runs nothing.
func WithImageOfTask(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Group {
	c := *g
	pin := g.PinOf(v.Digest)
	if image := ImageOfTask(g, v); image != nil && pin.Refresh != 0 {
		pin.ImageDigest = image.Digest
		setPin(r, &c, pin)
	}
	return &c
}
