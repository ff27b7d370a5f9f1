package process

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// usageWhileBusy returns the reading by which testInstance has used more CPU time than its start can take. It adds the
// readings up, because the share of a core that a process gets depends on the load of the machine.
func usageWhileBusy(t *testing.T, p *Provider) (all map[string]providers.Usage) {
	t.Helper()
	sum := 0.0
	waitUntil(t, "a rate", func() bool {
		<-time.After(150 * time.Millisecond)
		all = usage(t, p)
		sum += max(all[testInstance].CPUPercent, 0)
		return sum > 40
	})
	return all
}

func TestUsageCoversTheWholeSession(t *testing.T) {
	p := newNode(t, newDirectory(t))
	// The work is done by a child, in a process group of its own.
	spec := shell(`set -m; (while :; do :; done) & wait`)
	spec.CPUMillis, spec.MemoryMiB = 500, 64
	mustRun(t, p, spec)
	mustRun(t, p, sleeper("i-idle"))
	mustEnsure(t, p, sleeper("i-created"))

	first := usage(t, p)
	if len(first) != 2 || first[testInstance].CPUPercent >= 0 {
		t.Errorf("first usage %+v, want both running machines, CPU unknown", first)
	}
	all := usageWhileBusy(t, p)
	busy, idle := all[testInstance], all["i-idle"]
	if busy.CPUPercent > 300 { // 200, and the clock ticks of a short time
		t.Errorf("CPU %.0f %% of half a core by one thread", busy.CPUPercent)
	}
	if busy.MemoryPercent <= 0 || busy.MemoryPercent > 100 || idle.MemoryPercent <= 0 || idle.MemoryPercent > 10 {
		t.Errorf("memory %.2f %% of 64 MiB and %.4f %% of the host", busy.MemoryPercent, idle.MemoryPercent)
	}
	if idle.CPUPercent < 0 || idle.CPUPercent > 20 {
		t.Errorf("CPU %.0f %% while asleep", idle.CPUPercent)
	}
	if err := p.Stop(t.Context(), fenceOf(1), "", testInstance, 0); err != nil {
		t.Fatal(err)
	}
	if after := usage(t, p); len(after) != 1 {
		t.Errorf("usage %+v of what was stopped", after)
	}
	if _, known := p.rates.byName[testInstance]; known {
		t.Error("a stopped machine is remembered")
	}
}

func TestAnInstanceThatItsLimitThrottlesWaitsForCPU(t *testing.T) {
	tier.Real(t)
	p := newLimitingNode(t, newDirectory(t))
	spec := shell(`while :; do :; done`)
	spec.CPUMillis = 50
	mustRun(t, p, spec)
	awaitWait(t, p, func(w providers.CPUWait) bool { return w.ThrottledPercent > 50 && w.Percent >= w.ThrottledPercent })
}

func TestProcessesThatShareACoreWaitForCPU(t *testing.T) {
	tier.Real(t)
	for name, node := range map[string]func(*testing.T, string) *Provider{
		"in a cgroup": newLimitingNode,
		"without":     func(t *testing.T, directory string) *Provider { t.Helper(); return newNode(t, directory) },
	} {
		t.Run(name, func(t *testing.T) {
			p := node(t, newDirectory(t))
			spec := shell(`core=$(taskset -cp $$ | sed 's/.*[ ,-]//')
				for n in 1 2; do taskset -c $core sh -c 'while :; do :; done' & done; wait`)
			spec.CPUMillis = 4000
			mustRun(t, p, spec)
			mustRun(t, p, sleeper("i-idle"))
			awaitWait(t, p, func(w providers.CPUWait) bool { return w.Percent > 50 && w.ThrottledPercent == 0 })
			waitUntil(t, "an idle instance that does not wait", func() bool {
				w := usage(t, p)["i-idle"].CPUWait
				return w != nil && w.Percent == 0
			})
		})
	}
}

func awaitWait(t *testing.T, p *Provider, is func(providers.CPUWait) bool) {
	t.Helper()
	waitUntil(t, "the wait for CPU", func() bool {
		<-time.After(300 * time.Millisecond)
		u := usage(t, p)[testInstance]
		return u.CPUWait != nil && is(*u.CPUWait) && u.Interval >= 300*time.Millisecond
	})
}

func usage(t *testing.T, p *Provider) map[string]providers.Usage {
	t.Helper()
	all, err := p.Usage(t.Context(), "", "test")
	if err != nil {
		t.Fatal(err)
	}
	byName := make(map[string]providers.Usage)
	for _, u := range all {
		byName[u.Instance] = u
	}
	return byName
}

func TestRates(t *testing.T) {
	var r rates
	at := func(ms int, cpu time.Duration) float64 {
		return r.since("a", sample{time.UnixMilli(int64(ms)), cpu * time.Millisecond, nil}).cores
	}
	for _, c := range []struct {
		ms   int
		cpu  time.Duration // ms
		want float64
	}{
		{0, 1000, -1},    // nothing to compare with
		{50, 1050, -1},   // too soon
		{500, 1500, 1},   // half a second of CPU in half a second
		{1000, 1750, .5}, // since 500
		{1500, 2750, 2},
		{2000, 1000, 0}, // less than before
	} {
		if got := at(c.ms, c.cpu); got != c.want {
			t.Errorf("at %d ms: %v cores, want %v", c.ms, got, c.want)
		}
	}
}
