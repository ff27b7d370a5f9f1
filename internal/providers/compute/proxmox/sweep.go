package proxmox

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
)

// The time between sweeps: at most, while a problem is reported, and at least.
const (
	idleSweepPause    = 10 * time.Minute
	problemSweepPause = time.Minute
	minSweepPause     = 5 * time.Second
)

// sweepResult is what the last sweep has found.
type sweepResult struct {
	time     time.Time
	pause    time.Duration  // until the next one
	problems map[int]string // by VMID; never modified
	// knowsLeftDisks is set unless a deletion may have ended whose log no sweep has read.
	knowsLeftDisks bool
}

// sweepSoon has one of the next listings look for seeds and disks that are left over.
func (p *platform) sweepSoon() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.swept.pause = minSweepPause
	p.swept.knowsLeftDisks = false
}

func (p *platform) isReported(vmid int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.swept.problems[vmid] != ""
}

// sweepIfDue deletes the cluster's seeds that have neither a machine nor an instance, and finds the machines that have
// a seed and are not visible.
func (p *platform) sweepIfDue(ctx context.Context, cluster string) {
	last, isDue := p.beginSweep()
	if !isDue {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout/2)
	defer cancel()
	problems, pause := p.sweep(ctx, cluster, last.problems)
	knowsLeftDisks := last.knowsLeftDisks || p.findLeftDisks(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if !knowsLeftDisks {
		p.swept.knowsLeftDisks = false
		pause = min(pause, problemSweepPause)
	}
	p.swept.problems = problems
	p.swept.pause = min(p.swept.pause, pause)
}

func (p *platform) beginSweep() (last sweepResult, isDue bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last = p.swept
	if time.Since(last.time) < last.pause {
		return last, false
	}
	p.swept.time = time.Now()
	p.swept.pause = idleSweepPause
	p.swept.knowsLeftDisks = true
	return last, true
}

// sweep returns the problems, and the time until the next sweep. A problem stays while nothing is learnt about it.
func (p *platform) sweep(ctx context.Context, cluster string, earlier map[int]string) (map[int]string, time.Duration) {
	s, err := p.overview(ctx)
	if err != nil {
		return earlier, problemSweepPause
	}
	problems := map[int]string{}
	pause := idleSweepPause
	files, err := p.seeds(ctx, s)
	if err != nil {
		pause = problemSweepPause
	}
	known := p.allKnown()
	for _, f := range files {
		v, isKnown := known[f.vmid]
		isAnothers := isKnown && !v.mayNeedSeed(f.volume)
		mayBeInUse := s.shows(f.vmid) && !isAnothers
		if f.owner != p.ownerOf(cluster) || mayBeInUse {
			continue
		}
		problem, next := p.settle(ctx, s, f, earlier[f.vmid])
		pause = min(pause, next)
		if problem != "" {
			problems[f.vmid] = problem
		}
	}
	return problems, pause
}

// mayNeedSeed goes by the drives of a machine without a mark of its own. Those of a locked one may be incomplete.
func (v vm) mayNeedSeed(volume string) bool {
	if v.mark.VMID == v.VMID {
		return v.mark.Seed == volume
	}
	for _, value := range v.config {
		if strings.Contains(string(value), volume) {
			return true
		}
	}
	return v.Lock != ""
}

// settle deletes a seed whose machine is not visible, or returns why that still exists. It also returns when to check again.
func (p *platform) settle(ctx context.Context, s *overview, f seedFile, earlier string) (problem string, pause time.Duration) {
	isTaken, err := p.api.isTaken(ctx, f.vmid)
	vmid := strconv.Itoa(f.vmid)
	id := vmid + "-" + f.instance
	_, isRecorded := p.liveMachines()[id]
	hasNoMachine := !isTaken || s.shows(f.vmid)
	isSettled := false
	switch {
	case err != nil:
	case hasNoMachine && isRecorded: // a backup may be restored while the instance lives
		return "", problemSweepPause
	case hasNoMachine && p.isLive(f.instance): // its clone may be about to start
	case hasNoMachine:
		if p.api.call(ctx, seedDeletion(f.node, f.volume), nil) == nil {
			return "", idleSweepPause
		}
	case p.isReleased(id) && !isRecorded: // its users have taken it out of the pool
		return "", idleSweepPause
	case isRecorded:
		problem = fmt.Sprintf(phrase.MachineIsAway, vmid)
		isSettled = problem == earlier || p.isHidden(ctx, f.vmid) // its whole launch may be younger than s
	default: // also a machine that others have taken out of the pool, until they put it back or delete its seed
		problem = fmt.Sprintf(phrase.CloneIsLocked, vmid)
		isSettled = problem == earlier || p.isLockedClone(ctx, s, f.vmid) // a killed clone never goes on
	}
	if !isSettled {
		return earlier, minSweepPause
	}
	return problem, problemSweepPause
}

// isHidden reports whether a new overview lacks the machine.
func (p *platform) isHidden(ctx context.Context, vmid int) bool {
	s, err := p.overview(ctx)
	return err == nil && !s.shows(vmid)
}

func (p *platform) isLockedClone(ctx context.Context, s *overview, vmid int) bool {
	holder, err := p.judgeClone(ctx, s, vmid)
	return err == nil && holder == lockedClone
}
