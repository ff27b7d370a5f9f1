package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	hpaGoal      = "HPA"
	hpaShortTime = 2 * time.Minute
	standInTick  = 50 * time.Millisecond
)

// contender is a scaler with one load.
type contender struct {
	scaler
	*standIns
	scraped atomic.Pointer[[]object]
	syncs   rhythm // of an HPA
}

// rhythm finds the longest time between two events.
type rhythm struct {
	mu      sync.Mutex
	last    time.Time
	longest time.Duration
}

func (r *rhythm) beat() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.last.IsZero() {
		r.longest = max(r.longest, time.Since(r.last))
	}
	r.last = time.Now()
}

// hpaRun has all contenders side by side. The first failure of one of its goroutines ends it.
type hpaRun struct {
	ctx        context.Context
	end        context.CancelCauseFunc
	goroutines sync.WaitGroup

	contenders []*contender
	kube       *controlPlane
	as         *testbed

	start        atomic.Pointer[time.Time] // of the loads
	failedCalls  atomic.Int64
	longestStall time.Duration // of the stand-ins, since the start
}

// measureHPA runs AS beside the real Horizontal Pod Autoscaler. It runs only if it is named.
func measureHPA(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[hpaGoal] {
		return nil
	}
	programs, _ := filepath.Abs(o.kube)
	if _, err := os.Stat(filepath.Join(programs, "kube-apiserver")); err != nil {
		return fmt.Errorf("--kubernetes: %w; `make bench-hpa` installs it", err)
	}
	length := hpaRunTime
	if o.short {
		length = hpaShortTime
	}
	run := &hpaRun{kube: &controlPlane{programs: programs, dir: dir}}
	if err := run.addContenders(o.seeds, length); err != nil {
		return err
	}
	run.ctx, run.end = context.WithCancelCause(ctx)
	err := run.measure(o, length)
	switch {
	case ctx.Err() != nil:
		return errors.New("interrupted: all programs are stopped, and there is no result")
	case err != nil:
		return err
	}
	return run.report(os.Stdout, r, !o.short)
}

func (run *hpaRun) addContenders(seeds string, length time.Duration) error {
	for word := range strings.SplitSeq(seeds, ",") {
		seed, err := strconv.ParseUint(word, 10, 32)
		if err != nil || run.find(fmt.Sprintf("cpu-%d-0", seed)) != nil {
			return fmt.Errorf("--seeds: %q must be different numbers, such as 1,2,3", seeds)
		}
		for _, load := range []*seededLoad{queueLoad(seed, length), cpuLoad(seed, length)} {
			for n, s := range scalersOf[load.kind] {
				fleet := &standIns{id: fmt.Sprintf("%s-%d-%d", load.kind, seed, n), load: load, seen: map[string]*standIn{}}
				run.contenders = append(run.contenders, &contender{scaler: s, standIns: fleet})
			}
		}
	}
	return nil
}

// measure starts both products, runs the loads, and stops all that it has started.
func (run *hpaRun) measure(o options, length time.Duration) (err error) {
	run.kube.metrics = httptest.NewUnstartedServer(run.metricsHandler())
	run.kube.metrics.EnableHTTP2 = true
	run.kube.metrics.StartTLS()
	defer run.kube.metrics.Close()
	plain := httptest.NewServer(run.metricsHandler())
	defer plain.Close()
	o.providers = run.providersFor(plain.URL)
	if run.as, err = openTestbed(run.ctx, o, filepath.Join(run.kube.dir, "as")); err != nil {
		return err
	}
	defer run.as.close()
	errDone := errors.New("the run is over")
	run.end(cmp.Or(run.drive(length), errDone))
	run.goroutines.Wait()
	if cause := context.Cause(run.ctx); !errors.Is(cause, errDone) {
		return cause
	}
	return nil
}

func (run *hpaRun) drive(length time.Duration) error {
	if err := run.kube.start(run); err != nil {
		return err
	}
	run.start.Store(new(time.Now().Add(24 * time.Hour)))
	run.every(standInTick, run.watchPods)
	run.advanceStandIns()
	if err := run.createAll(run.createGroup, run.kube.createDeployment); err != nil {
		return err
	}
	for _, c := range run.contenders {
		if c.isAS {
			run.follow(c)
		} else {
			run.every(scrapeInterval, c.scrape)
		}
	}
	if err := run.awaitInitialSizes(); err != nil {
		return err
	}
	if err := run.createAll(run.createRule, run.kube.createHPA); err != nil {
		return err
	}
	run.start.Store(new(time.Now()))
	fmt.Fprintf(os.Stderr, "%d contenders run for %s\n", len(run.contenders), length)
	return providers.Pause(run.ctx, length)
}

func (run *hpaRun) createAll(inAS, inKubernetes func(context.Context, *contender) error) error {
	return concurrently(len(run.contenders), func(n int) error {
		if c := run.contenders[n]; !c.isAS {
			return inKubernetes(run.ctx, c)
		}
		return inAS(run.ctx, run.contenders[n])
	})
}

// awaitInitialSizes waits until the first instances work, and have been measured for a whole interval.
func (run *hpaRun) awaitInitialSizes() error {
	deadline := time.Now().Add(5 * time.Minute)
	for _, c := range run.contenders {
		for len(c.readBusy()) < int(c.load.initialSize()) {
			if time.Now().After(deadline) {
				return fmt.Errorf("%s has not launched its first instances in 5 minutes", c.id)
			}
			if err := providers.Pause(run.ctx, time.Second); err != nil {
				return err
			}
		}
	}
	return providers.Pause(run.ctx, 2*scrapeInterval)
}

func (run *hpaRun) advanceStandIns() {
	last := time.Now()
	run.every(standInTick, func(context.Context) error {
		now := time.Now()
		start := *run.start.Load()
		if now.After(start) {
			run.longestStall = max(run.longestStall, now.Sub(last)-standInTick)
		}
		last = now
		for _, c := range run.contenders {
			c.advance(now, start)
		}
		return nil
	})
}

// find returns nil if no contender has the id.
func (run *hpaRun) find(id string) *contender {
	if n := slices.IndexFunc(run.contenders, func(c *contender) bool { return c.id == id }); n >= 0 {
		return run.contenders[n]
	}
	return nil
}

func (run *hpaRun) spawn(do func(context.Context) error) {
	run.goroutines.Go(func() {
		if err := do(run.ctx); err != nil {
			run.end(err)
		}
	})
}

func (run *hpaRun) every(interval time.Duration, do func(context.Context) error) {
	run.spawn(func(ctx context.Context) (err error) {
		for err == nil && providers.Pause(ctx, interval) == nil {
			err = do(ctx)
		}
		return err
	})
}
