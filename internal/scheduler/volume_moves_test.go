package scheduler

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
)

// copyingCloud has the volume "data". Each change takes a second before its effect, and one after it.
type copyingCloud struct {
	*simtest.Cloud

	mu      sync.Mutex
	marks   map[string]providers.VolumeMark // of the hosts that have the volume
	isWhole map[string]bool
	failing string // a host
}

func (c *copyingCloud) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *copyingCloud) change(ctx context.Context, host string, effect func()) (err error) {
	for _, step := range []func(){effect, func() {}} {
		err = errors.Join(err, providers.Pause(ctx, time.Second))
		c.locked(func() {
			if host == c.failing {
				err = errors.New("the connection was lost")
			}
			if err == nil {
				step()
			}
		})
	}
	return err
}

func (c *copyingCloud) ListVolumes(_ context.Context, host string, _ providers.VolumeQuery) ([]providers.Volume, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if mark, exists := c.marks[host]; exists {
		return []providers.Volume{{Name: "data", Mark: mark}}, nil
	}
	return nil, nil
}

func (*copyingCloud) CheckTransfer(context.Context, providers.VolumeTransfer) error { return nil }

func (c *copyingCloud) CopyVolumes(ctx context.Context, _ providers.Fence, t providers.VolumeTransfer) error {
	if err := c.change(ctx, t.Target, func() {
		c.marks[t.Target] = providers.VolumeIncomplete
		c.isWhole[t.Target] = false
	}); err != nil {
		return err
	}
	return c.change(ctx, t.Source, func() { c.isWhole[t.Target] = true })
}

func (c *copyingCloud) MarkVolume(ctx context.Context, _ providers.Fence, host, _ string, m providers.VolumeMark) error {
	return c.change(ctx, host, func() { c.marks[host] = m })
}

func (c *copyingCloud) DiscardCopy(ctx context.Context, _ providers.Fence, host, _ string) error {
	return c.change(ctx, host, func() {
		if c.marks[host] == providers.VolumeIncomplete {
			delete(c.marks, host)
		}
	})
}

func (*copyingCloud) DeleteVolume(context.Context, string, string, providers.VolumeMark) error {
	return errors.ErrUnsupported
}

var moveToH2 = control.VolumeRequest{Namespace: "default", Volume: "data", Host: "h2"}

func TestAMoveLeavesOneUsableCopyWheneverItIsInterrupted(t *testing.T) {
	for name, accident := range map[string]func(*fixture, *copyingCloud){
		"failover": func(f *fixture, _ *copyingCloud) {
			f.resign()
			f.lead()
		},
		"source fails": func(_ *fixture, c *copyingCloud) { c.locked(func() { c.failing = "h1" }) },
		"target fails": func(_ *fixture, c *copyingCloud) { c.locked(func() { c.failing = "h2" }) },
		"cancel": func(f *fixture, _ *copyingCloud) {
			f.must(func(tx *fsm.Tx) error {
				_, _ = f.ops.CancelVolumeMove(tx, moveToH2) // it may be too late
				return nil
			})
		},
	} {
		homes := map[string]bool{}
		for after := 50 * time.Millisecond; after < 10*time.Second; after += time.Second {
			t.Run(fmt.Sprint(name, " after ", after), func(t *testing.T) {
				bubble.Test(t, func(t *testing.T) { homes[interruptMove(t, after, accident)] = true })
			})
		}
		if mayStay := name != "failover"; !homes["h2"] || homes["h1"] != mayStay {
			t.Errorf("%s: the moves have ended on %v", name, homes)
		}
	}
}

// interruptMove returns the volume's host in the end.
func interruptMove(t *testing.T, after time.Duration, accident func(*fixture, *copyingCloud)) string {
	cloud := &copyingCloud{
		Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 9000}, "h2": {Zone: "a", MemoryMiB: 9000}}),
		marks: map[string]providers.VolumeMark{"h1": ""}, isWhole: map[string]bool{"h1": true},
	}
	f := hostedBy(t, cloud)
	f.ops.Ownership.Volumes = map[string]func([]byte) map[string]bool{"sim": autoscaling.Volumes}
	f.scheduler.Operations = f.ops
	f.lead()
	defer f.resign()
	f.editApp(mountData)
	g := f.group("db", 1, deployedExclusively)
	serves := func() bool { return f.View().Counts(g).Serving == 1 && f.idle(g) }
	f.eventually(time.Minute, "it serves", serves)
	f.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) { return f.ops.MoveVolume(tx, moveToH2) })
	time.Sleep(after)
	accident(f, cloud)
	f.eventually(time.Minute, "the move has ended, and it serves", serves)
	cloud.locked(func() { cloud.failing = "" })
	f.eventually(time.Minute, "all is cleaned up", func() bool { return len(moves.Cleanups(f.View().Reader)) == 0 })

	home := f.View().VolumeHome("sim", "data").Host
	cloud.mu.Lock()
	defer cloud.mu.Unlock()
	for _, host := range []string{"h1", "h2"} {
		mark, exists := cloud.marks[host]
		if isUsable := exists && mark == ""; isUsable != (host == home) || mark == providers.VolumeIncomplete {
			t.Errorf("the home is %s, and the marks are %q", home, cloud.marks)
		}
	}
	if !cloud.isWhole[home] || f.onHosts() != "map["+home+":1]" {
		t.Errorf("the home is %s, whole copies %v, machines %s", home, cloud.isWhole, f.onHosts())
	}
	return home
}
