package hpamodel

import (
	"slices"
	"testing"
	"time"
)

func TestSync(t *testing.T) {
	for name, c := range map[string]struct {
		window time.Duration
		totals []float64
		want   []int32
	}{
		"without a behavior, one becomes four":   {DefaultWindow, []float64{20, 20, 20, 20}, []int32{4, 8, 16, 20}},
		"with a behavior, one becomes five":      {time.Minute, []float64{20, 20, 20}, []int32{5, 10, 20}},
		"without a behavior, a past peak counts": {DefaultWindow, []float64{20, 2, 2}, []int32{4, 8, 16}},
		"a scale-down waits for the window":      {time.Minute, []float64{5, 2, 2, 2, 2}, []int32{5, 5, 5, 5, 2}},
		"without a window, it does not wait":     {0, []float64{5, 2}, []int32{5, 2}},
		"a tenth more is tolerated":              {time.Minute, []float64{5, 5.4, 5.6}, []int32{5, 5, 6}},
	} {
		a := Autoscaler{Tolerance: DefaultTolerance, Window: c.window}
		var got []int32
		replicas := int32(1)
		for _, total := range c.totals {
			replicas = a.Sync(total, 1, replicas, replicas)
			got = append(got, replicas)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
