package hetzner_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/hetznertest"
)

func TestCPUIsTheNewestNumberOverAllCores(t *testing.T) {
	for name, c := range map[string]struct {
		age    time.Duration
		points []float64 // the newest first; the last one repeats
		want   float64   // 0: unknown
	}{
		"four busy cores": {time.Hour, []float64{404, 4, 4}, 100},
		"a late point":    {time.Hour, []float64{math.NaN(), 100, 4}, 25},
		"a long delay":    {time.Hour, append(slices.Repeat([]float64{math.NaN()}, 8), 100, 4), 25},
		"no number":       {time.Hour, []float64{math.NaN(), math.Inf(1), -1}, 0},
		"no points yet":   {0, []float64{4, 4, 4}, 0},
	} {
		run(t, name, func(f *fixture) {
			f.spec.InstanceType = "cax21"
			f.CPU = func(_ *hetznertest.Server, at time.Time) float64 {
				return c.points[min(int(time.Since(at)/time.Minute), len(c.points)-1)]
			}
			p := f.open()
			m, err := f.launch(p)
			check(f.T, err)
			time.Sleep(c.age)
			usages, err := p.(providers.Sampler).Sample(f.Context(), m.ID, nil)
			check(f.T, err)
			if u := usages[m.ID]["cpu_utilization"]; u.Value != c.want || u.Since.IsZero() != (c.want == 0) {
				f.Errorf("got %+v, want %v", u, c.want)
			}
		})
	}
}

func TestCPUReadsLeaveRequestsForALaunch(t *testing.T) {
	run(t, "default budget", func(f *fixture) {
		p := f.open()
		m, err := f.launch(p)
		for err == nil {
			_, err = p.(providers.Sampler).Sample(f.Context(), m.ID, nil)
		}
		wantError(f.T, err, providers.Throttled, "requests-per-hour")
		f.spec = newSpec("i-2")
		_, err = f.launch(p)
		check(f.T, err)
	})
}
