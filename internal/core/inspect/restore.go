package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// judgeRestore is Judge for a restore. What the target has under a name is copied, and removed before the backup comes.
func (c MoveCheck) judgeRestore() (content moves.Content, why note.Note) {
	var oldBytes int64
	for _, source := range c.Move.Sources {
		content.Volumes = append(content.Volumes, source.Volume)
		old := volumeNamed(c.Target, source.Volume)
		switch {
		case old == nil || old.Mark == providers.VolumeIncomplete:
			continue
		case c.isOfOtherGroup(c.Move.Target, old.Name):
			return content, note.MoveMeetsOwner(old.Name, c.Move.Target)
		case slices.ContainsFunc(old.Users, func(u providers.VolumeUser) bool { return !c.stops(u) }):
			return content, note.MoveMeetsUser(old.Name, c.Move.Target)
		}
		content.Namesakes = append(content.Namesakes, old.Name)
		oldBytes += sizeOfVolume(old)
	}
	content.SizeBytes = c.Move.SizeBytes + oldBytes
	return content, c.lackOfSpace(max(c.Move.SizeBytes, oldBytes))
}

// RestoredVolumes returns what the provider needs for a restore. To undo one it needs no secret and no command, so with
// a nil open there is no error.
func RestoredVolumes(
	r fsm.Reader, m *moves.Move, open providers.OpenSecret, now autoscaling.Time,
) (volumes []providers.RestoredVolume, _ error) {
	for _, source := range m.Sources {
		v := providers.RestoredVolume{Name: source.Volume, Snapshot: source.Snapshot, Path: source.Path}
		g := r.Group(source.Writer)
		var err error
		if g != nil {
			v.Writer, err = writerSpec(r, g, m.Target, open, now)
		}
		if v.Writer != nil { // the server that loads a dump may file the data under its host name
			v.Writer.Hostname = storage.HostnameAfterRestore(r, g, m.Sources)
		}
		if source.IsDump && g != nil {
			v.Load = g.BackupOrDefault().Restore
			v.LoadPath = g.BackupOrDefault().DumpPath
			if len(source.Load) > 0 {
				v.Load = source.Load
				v.LoadPath = source.LoadPath
			}
			err = cmp.Or(err, checkLoaderMounts(r, g, m))
		}
		if source.IsDump && len(v.Load) == 0 {
			err = fmt.Errorf("the writer of volume %s has no `backup.restore` command any more", v.Name)
		}
		if err != nil && open != nil {
			return nil, err
		}
		volumes = append(volumes, v)
	}
	return volumes, nil
}

// checkLoaderMounts stands in for the check before a launch: the machine that loads a dump can read the group's volumes.
func checkLoaderMounts(r fsm.Reader, g *autoscaling.Group, m *moves.Move) error {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(autoscaling.Volumes(v.Template.ProviderConfig))) {
		if backups.IsForeign(r, g, m.Provider, name, m.Target) {
			return fmt.Errorf("volume %s on host %s belongs to another namespace", name, m.Target)
		}
	}
	return nil
}

// writerSpec returns the specification of the group's next machine on the host.
func writerSpec(
	r fsm.Reader, g *autoscaling.Group, host string, open providers.OpenSecret, now autoscaling.Time,
) (*providers.MachineSpec, error) {
	v, problem := assess.ResolveConfiguration(r, g)
	if problem != nil {
		return nil, problem
	}
	next := &autoscaling.Instance{Host: host, CreateTime: now, InstanceSpec: &autoscaling.InstanceSpec{
		Group: g.UID, Configuration: v.Configuration, Version: v.Version, Provider: v.Template.Provider,
		StopTimeout: v.Template.StopTimeout,
	}}
	spec, err := plan.Spec(r, next)
	if err != nil || open == nil {
		return &spec, err
	}
	var lacksSecret, lacksLogin note.Note
	spec.Secrets, lacksSecret = plan.Secrets(r, next, open)
	spec.PullSecret, lacksLogin = plan.PullSecret(r, v.Configuration, v.Version, open)
	if why := cmp.Or(lacksSecret, lacksLogin); why != "" {
		return nil, errors.New(why.String())
	}
	return &spec, nil
}
