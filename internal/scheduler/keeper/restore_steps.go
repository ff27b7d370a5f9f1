package keeper

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/providers"
)

// callForRestore is call for a move from backups.
func (s *moveStep) callForRestore(ctx context.Context) (moves.Report, error) {
	switch s.m.Phase {
	case autoscaling.MoveChecking:
		return s.check(ctx)
	case autoscaling.MoveCopying:
		return s.fill(ctx)
	case autoscaling.MoveSwitching:
		return moves.Restored, s.mark(ctx, s.m.Target, "")
	default:
		return moves.Reverted, s.undoRestore(ctx)
	}
}

func (s *moveStep) fill(ctx context.Context) (moves.Report, error) {
	runner, settings, err := s.t.Repository.runner(s.m.Provider)
	if err != nil {
		return nil, err
	}
	volumes, err := inspect.RestoredVolumes(s.t.State.View().Reader, s.m, s.t.OpenSecret, s.t.Now())
	if err != nil {
		return nil, err
	}
	var skipped moves.Skipped
	for n, source := range s.m.Sources {
		if source.KeepsGoing {
			volumes[n].Skipped = func(line string) { skipped.Add(source.Volume, line) }
		}
	}
	err = runner.RestoreVolumes(ctx, s.t.Fence, settings, s.restoreOf(volumes))
	return skipped.Copied, s.t.masker().RestoreFailure(s.m, err)
}

// undoRestore needs neither the repository nor secrets, whose lack may be why the restore has failed.
func (s *moveStep) undoRestore(ctx context.Context) error {
	runner, ok := s.hosts.(providers.BackupRunner)
	if !ok {
		return nil // so it has changed nothing
	}
	volumes, _ := inspect.RestoredVolumes(s.t.State.View().Reader, s.m, nil, s.t.Now())
	return runner.UndoRestore(ctx, s.t.Fence, s.restoreOf(volumes))
}

func (s *moveStep) restoreOf(volumes []providers.RestoredVolume) providers.VolumeRestore {
	t := s.transfer(s.m.Volumes)
	return providers.VolumeRestore{Host: t.Target, Volumes: volumes, BackupSuffix: t.BackupSuffix, Progress: t.Progress}
}
