package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

// scriptBackups is the repository of a script, and the volumes of its host. test/month has real ones.
type scriptBackups struct {
	v1.Repository
	v1.Engines
	world   *composeWorld
	catalog backups.Catalog
	// isBehind is set while the records lack a backup.
	isBehind bool
}

func (*scriptBackups) ID() string                                         { return "repository" }
func (*scriptBackups) Check() error                                       { return nil }
func (*scriptBackups) HasVolumes(string) bool                             { return true }
func (*scriptBackups) Remarks() map[autoscaling.InstanceID]explain.Remark { return nil }
func (*scriptBackups) PrivatePorts() map[string]explain.PrivatePorts      { return nil }
func (*scriptBackups) WithoutLiveRestore() map[string][]string            { return nil }
func (*scriptBackups) TemplateWarnings(*autoscaling.Template) []string    { return nil }

func (b *scriptBackups) List(context.Context) (backups.Catalog, error) {
	b.world.Do(func(tx *fsm.Tx) error {
		if b.isBehind {
			backups.RecordListing(tx, b.catalog, nil)
		}
		return nil
	})
	return b.catalog, nil
}

func (b *scriptBackups) ListVolumes(context.Context, string, string, bool) (volumes []v1.HostVolume, _ error) {
	b.world.Do(func(*fsm.Tx) error {
		for _, name := range b.world.restored {
			var v v1.HostVolume
			v.Name = name
			volumes = append(volumes, v)
		}
		return nil
	})
	return volumes, nil
}

// addBackup is the command "backup".
func addBackup(ts *testscript.TestScript, _ bool, args []string) {
	w := worldOf(ts)
	failure := errors.New("the bucket does not respond")
	if len(args) > 0 {
		failure = nil
		cluster := "old"
		if n := slices.Index(args, "by"); n >= 0 {
			cluster = args[n+1]
		}
		tags := []string{
			"good", "cluster=" + cluster, "namespace=" + args[0], "volume=" + args[1], "group=" + args[2], "method=" + args[3],
		}
		at := autoscaling.Time(len(w.backups.catalog) + 1)
		size := int64(1 << 20)
		if slices.Contains(args, "empty") {
			size = 90
		}
		w.backups.catalog = append(w.backups.catalog, backups.ParseSnapshot(args[1], at, size, tags))
	}
	w.backups.isBehind = slices.Contains(args, "unlisted")
	if w.backups.isBehind {
		return
	}
	w.Do(func(tx *fsm.Tx) error {
		backups.SetRepository(tx, w.backups.ID())
		backups.RecordListing(tx, w.backups.catalog, failure)
		return nil
	})
}

// holdForBackup does what the check of a launch does, and reports whether the launch waits.
func (w *composeWorld) holdForBackup(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if w.backups == nil || i.Step != autoscaling.StepCreate {
		return false
	}
	for _, n := range backups.Needs(tx.Reader, g, tx.ConfigurationVersion(i.Configuration, i.Version)) {
		why := n.ObstacleToCreate(tx.Reader, w.backups.ID())
		if why != "" && !n.IsUnnamed && !slices.Contains(w.restored, n.Name) {
			held := *i
			held.StatusReason = note.LaunchWaits(why)
			lifecycle.PutInstance(tx, &held)
			return true
		}
	}
	return false
}

// restoreTime is how long each restore takes.
const restoreTime = 2 * time.Minute

// advanceRestore answers for the host. "break", "hold" and "mend" take "restore" in place of a group.
func (w *composeWorld) advanceRestore(tx *fsm.Tx, m *moves.Move) {
	var names []string
	for _, source := range m.Sources {
		names = append(names, source.Volume)
	}
	switch {
	case w.faults["restore"] == "break":
		moves.Failed("the backup is damaged", true)(tx, m)
	case m.Phase == autoscaling.MoveChecking:
		moves.Checked(moves.Content{Volumes: names})(tx, m)
	case w.faults["restore"] == "hold":
	case m.Phase == autoscaling.MoveCopying && tx.Now().Sub(m.StartTime) > restoreTime:
		moves.Copied(tx, m)
	case m.Phase == autoscaling.MoveSwitching:
		moves.Restored(tx, m)
		w.restored = append(w.restored, names...)
		w.started = append(w.started, names...)
	}
}
