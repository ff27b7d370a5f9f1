package proxmox

import (
	"context"
	"fmt"
	"slices"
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
}

// sweepSoon has one of the next listings look for seeds that are left over.
func (p *platform) sweepSoon() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.swept.pause = minSweepPause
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
	isRoutine := last.pause == idleSweepPause // it is not the first, and follows no deletion
	if !isRoutine && !p.findLeftDisks(ctx) {
		pause = min(pause, problemSweepPause)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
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
		problem, isSettled := p.settle(ctx, s, f, earlier[f.vmid])
		if !isSettled {
			problem = earlier[f.vmid]
			pause = minSweepPause
		}
		if problem != "" {
			problems[f.vmid] = problem
			pause = min(pause, problemSweepPause)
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

// settle deletes a seed whose machine is not visible, or returns why that still exists.
func (p *platform) settle(ctx context.Context, s *overview, f seedFile, earlier string) (problem string, isSettled bool) {
	isTaken, err := p.api.isTaken(ctx, f.vmid)
	vmid := strconv.Itoa(f.vmid)
	switch {
	case err != nil:
		return "", false
	case !isTaken, s.shows(f.vmid):
		if p.isLive(f.instance) { // its clone may be about to start
			return "", false
		}
		return "", p.api.call(ctx, seedDeletion(f.node, f.volume), nil) == nil
	case slices.Contains(p.liveMachines(), vmid+"-"+f.instance):
		now, err := p.overview(ctx) // its whole launch may be younger than the other one
		return fmt.Sprintf(phrase.MachineIsAway, vmid), err == nil && !now.shows(f.vmid)
	case earlier == fmt.Sprintf(phrase.CloneIsLocked, vmid): // a killed clone never goes on
		return earlier, true
	}
	holder, err := p.judgeClone(ctx, s, f.vmid)
	return fmt.Sprintf(phrase.CloneIsLocked, vmid), err == nil && holder == lockedClone
}
