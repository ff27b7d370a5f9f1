package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// PinImage records what the tag of a version has resolved to. asked is the group's pin when the provider was asked. If
// that has changed, another launch was first, or a refresh wants a newer answer.
func PinImage(tx *fsm.Tx, group autoscaling.UID, v *autoscaling.ConfigurationVersion, asked autoscaling.ImagePin,
	imageDigest string) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if g.PinOf(v.Digest) != asked || tx.ConfigurationVersion(v.Configuration, v.Version) == nil {
			return false
		}
		pin := autoscaling.ImagePin{
			Version: assess.RefOf(tx.Reader, v), Refresh: asked.Refresh, Resolved: true, ImageDigest: imageDigest,
		}
		if asked.Refresh == 0 && imageDigest != "" {
			pin.ImageDigest = cmp.Or(versions.SharedDigest(tx.Reader, g, v), imageDigest)
		}
		versions.SetPin(tx.Reader, g, pin)
		return true
	})
}

// renewPin has the next launch of the version resolve its tag again, if it has a pin and does not keep its image. g is
// the caller's own copy.
func renewPin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	if autoscaling.KeepsImage(v.Template.ProviderConfig) {
		versions.KeepPin(r, g, v)
		return
	}
	if pin := g.PinOf(v.Digest); pin.Resolved {
		versions.SetPin(r, g, autoscaling.ImagePin{Version: assess.RefOf(r, v), Refresh: pin.Refresh})
	}
}

// inheritPin decides about the pin of an earlier version with the same content, at the first launch of a new one. The
// pin stays if the group has not left that content, as when a manifest is reverted after a failed deploy.
func inheritPin(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) {
	pinned := g.PinOf(v.Digest).Version
	isOwn := pinned.Configuration == v.Configuration && pinned.Version == v.Version
	if !isOwn && !versions.IsInUse(r, g, v.Digest) {
		renewPin(r, g, v)
	}
}

// movePins has a refresh of all instances resolve its target's tag again, and gives the group the earlier image back
// when that refresh turns back. g is the caller's own copy, and has its new refresh.
func movePins(r fsm.Reader, g *autoscaling.Group, was *autoscaling.RefreshStatus) {
	f := g.Refresh
	if !f.All {
		return
	}
	isNew := was == nil || was.ID != f.ID
	target := r.ConfigurationVersion(f.Target.Configuration, f.Target.Version)
	switch {
	case target == nil || target.Template.Image == "":
	case isNew:
		if f.EarlierImage.Version.Digest != f.Target.Digest { // else it continues the refresh that it supersedes
			f.RenewalTime = f.StartTime
		}
		f.EarlierImage = g.PinOf(f.Target.Digest)
		versions.SetPin(r, g, autoscaling.ImagePin{Version: f.Target, Refresh: f.ID})
	case !f.GoesBack() || was.GoesBack():
	case f.EarlierImage == autoscaling.ImagePin{}:
		versions.DropPin(g, f.Target.Digest)
	default:
		versions.SetPin(r, g, f.EarlierImage)
	}
}

// FailRollback ends the group's rollback, if it has one, because the image of its source is gone. The instances that
// serve stay.
func FailRollback(tx *fsm.Tx, group autoscaling.UID, problem note.Note) {
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		if !g.Refresh.Is(autoscaling.RefreshRollingBack) {
			return false
		}
		f := *g.Refresh
		f.State = autoscaling.RefreshFailed
		f.Progress = note.RollbackLacksImage(problem)
		f.HoldsBack = true
		SetRefresh(tx, g, f)
		return true
	})
}

// keepPinForJob is KeepPin for a job, which may be the first or the only use of its version.
func keepPinForJob(tx *fsm.Tx, group autoscaling.UID, v *autoscaling.ConfigurationVersion) {
	if autoscaling.KeepsImage(v.Template.ProviderConfig) {
		tx.ChangeGroup(group, func(g *autoscaling.Group) bool { return versions.KeepPin(tx.Reader, g, v) })
	}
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
