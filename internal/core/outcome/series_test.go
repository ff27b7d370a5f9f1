package outcome

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func second(n int) autoscaling.Time { return autoscaling.Time(1).Add(time.Duration(n) * time.Second) }

func TestASeriesKeepsTwoMinutesAndAHundredOutcomes(t *testing.T) {
	for interval, want := range map[int]int{1: 120, 3600: depth} {
		var s Series
		for n := range 1000 {
			s = s.With(&autoscaling.Instance{}, Counts{Ended: 1}, second(n*interval))
		}
		if len(s.samples) != want {
			t.Errorf("every %d s: %d samples, want %d", interval, len(s.samples), want)
		}
	}
}

// The first is the lady who tastes tea.
func TestChanceIsThatOfFishersTest(t *testing.T) {
	for _, c := range []struct {
		a, b Counts
		want float64
	}{
		{Counts{Ended: 4, Failed: 3}, Counts{Ended: 4, Failed: 1}, 17.0 / 70},
		{Counts{Ended: 5, Failed: 5}, Counts{Ended: 5}, 1.0 / 252},
		{Counts{Ended: 9, Failed: 9}, Counts{}, 1},
	} {
		if got := chanceOf(c.a, c.b); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%v against %v: %v, want %v", c.a, c.b, got, c.want)
		}
	}
}

// firstOutlier returns the second at which one of four instances is found, or -1. They are read at the interval.
func firstOutlier(seconds, interval int, perSecond float64, failing func(instance, second int) float64) int {
	random := rand.New(rand.NewPCG(1, 2))
	all := make([]Series, 4)
	for at := interval; at <= seconds; at += interval {
		for n := range all {
			var more Counts
			for range int(float64(interval)*perSecond + random.Float64()) {
				more.Ended++
				if random.Float64() < failing(n, at) {
					more.Failed++
				}
			}
			all[n] = all[n].With(&autoscaling.Instance{CreateTime: second(0)}, more, second(at))
		}
		if ReportOf(all, Requests, second(at)).Outlier != nil {
			return at
		}
	}
	return -1
}

func TestAnInstanceThatFailsAloneIsFoundAfterAMinute(t *testing.T) {
	for _, perSecond := range []float64{0.3, 1, 50} {
		for start, interval := range map[int]int{0: 2, 600: 2, 300: 10} {
			got := firstOutlier(1000, interval, perSecond, func(instance, at int) float64 {
				if instance == 1 && at > start {
					return 1
				}
				return 0.01
			})
			if got < start+55 || got > start+90 {
				t.Errorf("with %v requests a second, and failures from %d s: found at %d s", perSecond, start, got)
			}
		}
	}
}

func TestHalfOfTheInstancesDoNotHideEachOther(t *testing.T) {
	for broken, isFound := range map[int]bool{2: true, 3: false} {
		got := firstOutlier(120, 2, 1, func(instance, _ int) float64 { return float64(min(1, max(0, broken-instance))) })
		if got >= 0 != isFound {
			t.Errorf("with %d of 4 broken: found at %d s", broken, got)
		}
	}
}

func TestNoInstanceIsBlamedForWhatFailsAnywhere(t *testing.T) {
	during := func(holds bool) float64 {
		if holds {
			return 1
		}
		return 0
	}
	for name, failing := range map[string]func(instance, at int) float64{
		"a path that always fails":    func(int, int) float64 { return 0.4 },
		"outages of the database":     func(_, at int) float64 { return during(at%1800 > 1500) },
		"one reconnects half as fast": func(n, at int) float64 { return during(at%1800 > 1500 || n == 0 && at%1800 < 40) },
		"one fails for 40 s":          func(n, at int) float64 { return during(n == 0 && at%600 < 40) },
	} {
		for _, perSecond := range []float64{0.05, 0.5, 5} {
			if at := firstOutlier(86400, 2, perSecond, failing); at >= 0 {
				t.Errorf("%s, with %v requests a second: an outlier at %d s", name, perSecond, at)
			}
		}
	}
}

func TestAFewOldFailuresExcuseNoVersionThatOnlyFails(t *testing.T) {
	var older, newer Series
	for at := 1; at <= 100; at++ {
		one := Counts{Ended: 1}
		if at%7 == 0 || at >= 99 {
			one.Failed = 1
		}
		older = older.With(&autoscaling.Instance{CreateTime: second(0)}, one, second(at))
	}
	newer = newer.With(&autoscaling.Instance{CreateTime: second(101)}, Counts{Ended: 5, Failed: 5}, second(110))
	if c := Compare([]Series{newer}, []Series{older}, second(100), second(110)); !c.IsWorse(5) {
		t.Errorf("%+v is not worse", c)
	}
}
