package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A trial writes only unnamed volumes of its own containers. So it needs no marks and no records, no listing shows its
// data, and that goes with the containers.
const (
	// The name of a trial's loader ends like that of its restic container.
	trialPrefix = loaderPrefix + "trial-"
	// trialCPUShares is an eighth of a container's default.
	trialCPUShares = 128
	trialOOMScore  = 1000
	// A trial leaves a tenth of the disk free, up to maxDiskReserve.
	maxDiskReserve = 2 << 30
)

// diskScript prints the block size of the volumes' file system, its blocks, and the free ones.
const diskScript = `stat -f -c '%S %b %a' ` + copierPath

// watchScript repeats diskScript, and gives restic the OOM score $1. The engine cannot update that of a container.
const watchScript = `while ` + diskScript + `; do
	for score in /proc/[0-9]*/oom_score_adj; do echo "$1" >"$score"; done
	sleep 0.1
done`

// lostServer matches what a database's client prints after the kernel has killed the process that served it.
var lostServer = regexp.MustCompile(`(?i)connection to server was lost|lost connection to|server has gone away`)

var _ providers.RestoreTrier = (*Provider)(nil)

// TryRestore implements providers.RestoreTrier.
func (p *Provider) TryRestore(
	ctx context.Context, fence providers.Fence, settings providers.RepositorySettings, trial providers.RestoreTrial,
) error {
	r := p.repository(settings, fence, trial.Host)
	try := func() error { return r.inContainer(ctx, r.lockName(), copierMounts("", true), restoreTrial(trial).run) }
	err := p.change(trial.Host, func(e *engine) error {
		ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
		defer cancel()
		e.sweepLeftovers(ctx)
		return e.checkRestorable(ctx, nil)
	})
	if err != nil {
		return err
	}
	err = try()
	if errors.Is(err, errDamaged) { // a trial takes no lock, so a prune may have moved the data meanwhile
		err = try()
	}
	if errors.Is(err, errDamaged) {
		return providers.NotRestorable{Err: err}
	}
	return err
}

// restoreTrial is one call of TryRestore.
type restoreTrial providers.RestoreTrial

func (t restoreTrial) run(ctx context.Context, c *resticContainer) error {
	if err := t.checkDisk(ctx, c, t.NeededBytes); err != nil {
		return err
	}
	yielding := client.ContainerUpdateOptions{Resources: &container.Resources{CPUShares: trialCPUShares}}
	_, _ = c.engine.client().ContainerUpdate(ctx, c.name, yielding) // not every engine has that cgroup

	defer c.engine.guardTrial(ctx, c.name, copierPath)()
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() { t.watchDisk(ctx, c, cancel) })
	err := t.restore(ctx, c)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	verdict, isVerdict := errors.AsType[providers.NotRestorable](err)
	if !isVerdict {
		return err
	}
	mayBeHostsFault := isDiskFault(err) || lostServer.MatchString(err.Error()) || t.checkDisk(ctx, c, 0) != nil
	if mayBeHostsFault {
		return verdict.Err
	}
	return err
}

func (t restoreTrial) restore(ctx context.Context, c *resticContainer) error {
	if err := c.checkBackups(ctx, t.Volume); err != nil {
		return err
	}
	if len(t.Volume.Load) == 0 {
		return c.restoreFiles(ctx, t.Volume.Snapshot, func(int) {})
	}
	l := loader{engine: c.engine, name: trialLoaderOf(c.name), volume: t.Volume, isTrial: true}
	defer c.engine.closeCopier(ctx, l.name)
	if err := l.create(ctx, c.fence); err != nil {
		return err
	}
	return l.run(ctx, c, func(int) {})
}

func trialLoaderOf(restic string) string {
	return trialPrefix + strings.TrimPrefix(restic, resticPrefix)
}

// checkDisk returns an error unless the engine responds, and has the bytes free beside the reserve.
func (t restoreTrial) checkDisk(ctx context.Context, c *resticContainer, neededBytes int64) error {
	var report strings.Builder
	command := pipedCommand{container: c.name, args: []string{"sh", "-c", diskScript}, stdout: &report, stderr: &report}
	if _, err := c.engine.runPiped(ctx, command); err != nil {
		return err
	}
	return t.checkFree(report.String(), neededBytes)
}

// watchDisk aborts the trial when the disk runs low, or can no longer be watched.
func (t restoreTrial) watchDisk(ctx context.Context, c *resticContainer, abort func(error)) {
	reports := &lineWriter{each: func(report string) {
		if err := t.checkFree(report, 0); err != nil {
			abort(err)
		}
	}}
	args := []string{"sh", "-c", watchScript, "sh", fmt.Sprint(trialOOMScore)}
	_, err := c.engine.runPiped(ctx, pipedCommand{container: c.name, args: args, stdout: reports, stderr: io.Discard})
	if err == nil {
		err = providers.Errorf(providers.Unavailable, "host %s: the measurement of the free space has stopped", t.Host)
	}
	abort(err)
}

// checkFree reads a line of diskScript.
func (t restoreTrial) checkFree(report string, neededBytes int64) error {
	var blockSize, blocks, freeBlocks int64
	if _, err := fmt.Sscan(report, &blockSize, &blocks, &freeBlocks); err != nil {
		return providers.Errorf(providers.Failed, "host %s: cannot measure the free space: %q", t.Host, report)
	}
	free := freeBlocks * blockSize
	wanted := neededBytes + min(blocks*blockSize/10, maxDiskReserve)
	if free < wanted {
		return providers.Errorf(providers.OutOfCapacity, "host %s has too little free space for a trial: %d MiB, and %d MiB are needed",
			t.Host, free>>20, wanted>>20)
	}
	return nil
}
