package builtin

import (
	"math"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func aged(age time.Duration, weight int32) providers.Target {
	return providers.Target{Weight: weight, SlowStart: 90 * time.Second, ServingSince: time.Now().Add(-age).UnixNano()}
}

func setHealthy(p *pool, targets ...providers.Target) {
	for n := range targets {
		targets[n].Instance = strconv.Itoa(n)
	}
	p.set(1, targets)
	for _, t := range targets {
		p.observe(keyOf(t), providers.TargetHealthy)
	}
}

func wantShareOfFirst(t *testing.T, name string, p *pool, want float64) {
	t.Helper()
	const requests = 20_000
	got := 0.0
	for range requests {
		picked, _ := p.rest.take(preference{})
		if picked.key.instance == "0" {
			got += 1.0 / requests
		}
		p.release(picked)
	}
	if math.Abs(got-want) > want/20 {
		t.Errorf("%s: the share is %.4f, want %.4f", name, got, want)
	}
}

// Each pool is new, as on a node that has restarted.
func TestSlowStartScalesTheShareByAge(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		type targets = []providers.Target
		fresh, old := aged(0, 1), aged(time.Hour, 1)
		for name, test := range map[string]struct {
			targets targets
			share   float64
		}{
			"off":                {targets{{}, old}, 0.5},
			"new":                {targets{fresh, old}, 0.1 / 1.1},
			"not in service yet": {targets{{SlowStart: time.Minute}, old}, 0.1 / 1.1},
			"clock behind":       {targets{aged(-time.Minute, 1), old}, 0.1 / 1.1},
			"weights":            {targets{aged(40*time.Second, 4), old}, 2.0 / 3},
			"all new":            {targets{aged(0, 3), fresh}, 0.75},
			"alone":              {targets{fresh}, 1},
			"others unhealthy":   {targets{fresh, {Unhealthy: true}}, 1},
			"among many":         {append(targets{fresh}, slices.Repeat(targets{old}, 130)...), 0.1 / 130.1},
		} {
			p := newPool(web, PoolConfig{}, poolMetrics{}, &bell{})
			setHealthy(p, test.targets...)
			wantShareOfFirst(t, name, p, test.share)
		}
	})
}

func TestSlowStartOutlastsChangesOfThePoolAndEndsWithoutOne(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p, first := newPool(web, PoolConfig{}, poolMetrics{}, &bell{}), aged(0, 1)
		setHealthy(p, first, providers.Target{})
		time.Sleep(40 * time.Second)
		setHealthy(p, first, providers.Target{}, aged(0, 1))
		wantShareOfFirst(t, "after another has joined", p, 0.5/1.6)
		time.Sleep(90 * time.Second)
		wantShareOfFirst(t, "afterwards", p, 1.0/3)
	})
}

func TestNewTargetTakesWhatBusyOnesCannot(t *testing.T) {
	p := newPool(web, PoolConfig{MaxRequestsPerTarget: 2}, poolMetrics{}, &bell{})
	setHealthy(p, aged(0, 1), providers.Target{})
	for n := range 5 {
		if _, busy := p.rest.take(preference{}); busy != (n == 4) {
			t.Errorf("request %d: busy is %t", n, busy)
		}
	}
}
