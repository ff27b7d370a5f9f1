package keeper

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const moveProgressInterval = 2 * time.Second

// runMove returns when the move or the term has ended.
func (t *Term) runMove(ctx context.Context, id autoscaling.ActivityID) {
	for ctx.Err() == nil {
		r := t.State.View().Reader
		m := moves.Find(r, id)
		var err error
		switch {
		case m == nil:
			return
		case m.Due(r, t.Now()) != nil:
			err = t.advanceMove(ctx, m, nil)
		case m.Phase == autoscaling.MoveStopping:
			_ = providers.Pause(ctx, moveInterval)
		default:
			err = (&moveStep{t: t, m: m}).take(ctx)
		}
		if err != nil && moves.Find(t.State.View().Reader, id) != nil {
			_ = providers.Pause(ctx, moveRetryPause)
		}
	}
}

func (t *Term) advanceMove(ctx context.Context, m *moves.Move, report moves.Report) error {
	return t.record(ctx, func(tx *fsm.Tx) { m.Advance(tx, report) })
}

// moveStep is one attempt at the calls of a move's phase.
type moveStep struct {
	t      *Term
	m      *moves.Move
	hosts  movingHosts
	copied atomic.Int64
}

// movingHosts is a compute provider whose volumes can move.
type movingHosts interface {
	providers.VolumeLister
	providers.VolumeMover
}

// take makes the calls, and records their result.
func (s *moveStep) take(ctx context.Context) error {
	calling, cancel := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		defer cancel()
		s.watch(calling)
	}()
	report, err := s.call(calling)
	cancel()
	<-watched
	if ctx.Err() != nil {
		return ctx.Err() // the next leader repeats the calls
	}
	if err != nil {
		class := providers.ClassOf(err)
		wouldRecur := class == providers.InvalidConfiguration || class == providers.Failed
		report = moves.Failed(note.Text(err.Error()), wouldRecur)
	}
	return errors.Join(err, s.t.advanceMove(ctx, s.m, report))
}

// watch records the progress, and returns when the calls are of no more use.
func (s *moveStep) watch(ctx context.Context) {
	recorded := time.Now()
	for providers.Pause(ctx, moveInterval) == nil {
		r := s.t.State.View().Reader
		m := moves.Find(r, s.m.ID())
		if m == nil || m.Phase != s.m.Phase || m.Due(r, s.t.Now()) != nil {
			return
		}
		if m.Phase == autoscaling.MoveCopying && time.Since(recorded) >= moveProgressInterval {
			recorded = time.Now()
			_ = s.t.advanceMove(ctx, m, moves.Progressed(s.copied.Load())) // the next one makes up for it
		}
	}
}

func (s *moveStep) call(ctx context.Context) (moves.Report, error) {
	hosts, ok := s.t.Compute[s.m.Provider].(movingHosts)
	if !ok {
		return nil, providers.Errorf(providers.Failed, "provider %s cannot copy volumes", s.m.Provider)
	}
	s.hosts = hosts
	if s.m.IsRestore() {
		return s.callForRestore(ctx)
	}
	switch s.m.Phase {
	case autoscaling.MoveChecking:
		return s.check(ctx)
	case autoscaling.MoveCopying:
		return moves.Copied, hosts.CopyVolumes(ctx, s.t.Fence, s.transfer(s.m.Volumes))
	case autoscaling.MoveSwitching:
		return s.switchToTarget(ctx)
	default:
		return moves.Reverted, s.mark(ctx, s.m.Source, "")
	}
}

func (s *moveStep) transfer(names []string) providers.VolumeTransfer {
	return providers.VolumeTransfer{
		Source: cmp.Or(s.m.Source, s.m.Target), Target: s.m.Target, Names: names, BackupSuffix: s.m.BackupSuffix(),
		Progress: func(bytes int) { s.copied.Add(int64(bytes)) },
	}
}

// switchToTarget goes on without a source that fails, but not beside a writer or a newer leader.
func (s *moveStep) switchToTarget(ctx context.Context) (moves.Report, error) {
	err := s.mark(ctx, s.m.Source, providers.VolumeReplaced)
	switch providers.ClassOf(err) {
	case providers.Conflict:
		return moves.Outdated, nil
	case providers.StaleEpoch:
		return nil, err
	default:
		return moves.Switched(err == nil), s.mark(ctx, s.m.Target, "")
	}
}

func (s *moveStep) mark(ctx context.Context, host string, mark providers.VolumeMark) error {
	if why := s.m.Silence(s.t.State.View().Reader, host); why != "" {
		return errors.New(why.String())
	}
	ctx, cancel := context.WithTimeout(ctx, s.t.CallTimeout)
	defer cancel()
	for _, name := range s.m.Volumes {
		err := s.hosts.MarkVolume(ctx, s.t.Fence, host, name, mark)
		needsNoMark := host == s.m.Source && providers.ClassOf(err) == providers.NotFound
		if err != nil && !needsNoMark {
			return err
		}
	}
	return nil
}
