package keeper

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/providers"
)

// check finds out all that it can while the groups still run, and gives the target their images.
func (s *moveStep) check(ctx context.Context) (moves.Report, error) {
	if err := s.fetchImages(ctx); err != nil {
		return nil, err
	}
	if why := s.awaitIdle(ctx); why != "" {
		return moves.Failed(why, true), nil
	}
	c, err := s.askHosts(ctx)
	if err != nil {
		return nil, err
	}
	if c.AwaitsOrphan(s.t.Now()) {
		return nil, providers.Pause(ctx, moveRetryPause)
	}
	content, why := c.Judge()
	for _, name := range content.Volumes {
		if owner := c.Reader.VolumeOwner(s.m.Provider, name, s.m.Target); owner != nil && owner.Cleanup != "" {
			return nil, fmt.Errorf("host %s has not yet cleaned up after the last move of volume %s", s.m.Target, name)
		}
	}
	if why != "" {
		return moves.Failed(why, true), nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.t.CallTimeout)
	defer cancel()
	return moves.Checked(content), s.hosts.CheckTransfer(ctx, s.transfer(content.Volumes))
}

func (s *moveStep) askHosts(ctx context.Context) (inspect.MoveCheck, error) {
	ctx, cancel := context.WithTimeout(ctx, s.t.CallTimeout)
	defer cancel()
	c := inspect.MoveCheck{Reader: s.t.State.View().Reader, Move: s.m}
	all := providers.VolumeQuery{Sizes: true}
	var sourceErr, targetErr error
	var calls sync.WaitGroup
	if !s.m.IsRestore() {
		calls.Go(func() { c.Source, sourceErr = s.hosts.ListVolumes(ctx, s.m.Source, all) })
	}
	calls.Go(func() { c.Target, targetErr = s.hosts.ListVolumes(ctx, s.m.Target, all) })
	if meter, ok := s.hosts.(providers.HostMeter); ok {
		if usage, err := meter.MeasureHost(ctx, s.m.Target); err == nil { // else a full disk fails the copy
			c.FreeBytes = new(usage.DiskTotalBytes - usage.DiskUsedBytes)
		}
	}
	calls.Wait()
	return c, errors.Join(sourceErr, targetErr)
}

func (s *moveStep) fetchImages(ctx context.Context) error {
	r := s.t.State.View().Reader
	for _, g := range s.m.Groups(r) {
		v := assess.ConfigurationOf(r, g)
		running := assess.StayingInstances(r, g.UID, 1)
		if v == nil || len(running) == 0 {
			continue
		}
		successor := *r.Instance(g.UID, running[0])
		successor.Host = s.m.Target
		if _, err := s.t.FetchImage(ctx, &successor, v); err != nil {
			return err
		}
	}
	return nil
}
