package metrics

import (
	"math"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/asctl/as/internal/autoscaling"
)

func levelOf(s *Store, source string, period time.Duration) Level {
	return s.Level("g", Window{Metric: autoscaling.Metric{Source: source, Name: "m"}, Period: period, Until: s.now()})
}

// Each instance has its share of a load of 600, so the total is 600 however the capacity changes.
func TestTotalDoesNotDependOnChangesOfCapacity(t *testing.T) {
	for name, c := range map[string]struct {
		every, delay time.Duration
		serving      []int32
	}{
		"steady":           {2 * time.Second, 0, []int32{6, 6, 6}},
		"instances enter":  {2 * time.Second, 0, []int32{2, 2, 12, 12, 12}},
		"instances leave":  {2 * time.Second, 0, []int32{12, 3}},
		"within a second":  {100 * time.Millisecond, 0, []int32{1, 10, 10, 4}},
		"samples are late": {2 * time.Second, 2 * time.Second, []int32{2, 2, 12, 12, 3}},
	} {
		s, clock := newTestStore()
		var serving, before int32
		s.StampServing(func(autoscaling.UID) int32 { return serving })
		for _, serving = range c.serving {
			clock.now = clock.now.Add(c.every)
			sample := Sample{Metric: "m", Value: 600 / float64(serving)}
			if c.delay > 0 && before > 0 {
				sample.Value, sample.Time = 600/float64(before), clock.now.Add(-c.delay)
			}
			if _, err := s.Put("g", []Sample{sample}); err != nil {
				t.Fatal(err)
			}
			before = serving
		}
		if l := levelOf(s, "push", 15*time.Second); !l.Present || math.Abs(l.Mean*l.Serving-600) > 0.001 {
			t.Errorf("%s: %v × %v, want 600", name, l.Mean, l.Serving)
		}
	}
}

func TestNewestSampleStandsForTwoIntervals(t *testing.T) {
	for name, c := range map[string]struct {
		seconds      []int
		period, want time.Duration
	}{
		"faster than the period": {[]int{0, 2, 4, 6}, 15 * time.Second, 15 * time.Second},
		"slower than the period": {[]int{0, 2, 4, 6}, time.Second, 15 * time.Second},
		"two senders":            {[]int{0, 1, 15, 16}, 5 * time.Second, 15 * time.Second},
		"once a minute":          {[]int{0, 60, 120, 180}, 15 * time.Second, 121 * time.Second},
		"and one in between":     {[]int{0, 60, 120, 121}, 15 * time.Second, 121 * time.Second},
		"after an outage":        {[]int{0, 2, 4, 600}, time.Second, 15 * time.Second},
		"two a minute":           {[]int{0, 2, 60, 62, 120, 122}, 15 * time.Second, 117 * time.Second},
		"four a minute":          {[]int{0, 1, 2, 3, 60, 61, 62, 63, 120, 121, 122, 123}, 15 * time.Second, 115 * time.Second},
		"only one":               {[]int{0}, time.Second, 31 * time.Second},
		"rarely":                 {[]int{0, 600}, time.Second, 5 * time.Minute},
	} {
		s, clock := newTestStore()
		for _, second := range c.seconds {
			clock.now = at(second)
			put(t, s, "m", map[int]float64{second: float64(second)})
		}
		last := float64(c.seconds[len(c.seconds)-1])
		clock.now = clock.now.Add(c.want)
		if l := levelOf(s, "push", c.period); !l.Present || l.Newest != last || l.Mean != last {
			t.Errorf("%s: %+v after %s", name, l, c.want)
		}
		if clock.now++; levelOf(s, "push", c.period).Present {
			t.Errorf("%s: the sample counts for more than %s", name, c.want)
		}
	}
}

func TestNewestSampleIsTheOneWithTheLatestTime(t *testing.T) {
	s, clock := newTestStore()
	clock.now = at(10)
	for _, sample := range []Sample{{Value: 1}, {Value: 2}, {Value: 3, Time: at(9)}} {
		sample.Metric = "m"
		if _, err := s.Put("g", []Sample{sample}); err != nil {
			t.Fatal(err)
		}
	}
	if l := levelOf(s, "push", time.Minute); l.Newest != 2 || l.Mean != 2 {
		t.Errorf("%+v", l)
	}
	if n := testing.AllocsPerRun(10, func() { levelOf(s, "push", time.Minute) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestLowerBoundMakesAnAlarmsPointsPartial(t *testing.T) {
	s, clock := newTestStore()
	w := Window{Metric: autoscaling.Metric{Source: "provider", Name: "m"}, Period: 10 * time.Second, Periods: 2}
	measureUntil := func(end int, doubt Doubt) []autoscaling.Datapoint {
		for clock.now < at(end) {
			clock.now = clock.now.Add(2 * time.Second)
			putMeasured(t, s, []Sample{{Metric: "m", Value: 5, Doubt: doubt}})
		}
		w.Until = clock.now
		return s.Datapoints("g", w)
	}
	measureUntil(30, NoDoubt)
	if p := measureUntil(32, Silent)[1]; !p.Partial || !p.Representative || p.Value != 5 {
		t.Errorf("with a lower bound: %+v", p)
	}
	if got := partials(measureUntil(44, NoDoubt)); got != "pw" {
		t.Errorf("a period later: %s", got)
	}
	if got := partials(measureUntil(54, NoDoubt)); got != "ww" {
		t.Errorf("a window later: %s", got)
	}
}

func TestNextLeaderKnowsCapacityAndDoubts(t *testing.T) {
	inShipnet(t, 3, 1, func(net *shipnet) {
		leader := net.nodes[0]
		leader.store.StampServing(func(autoscaling.UID) int32 { return 7 })
		net.elect(leader, 0)
		net.run(time.Second)
		if err := leader.shipper.PutMeasured("g", "balancer", []Sample{{Metric: "m", Value: 4}, {Metric: "m", Value: 2, Doubt: Silent}}); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second)
		for _, n := range net.nodes {
			if l := levelOf(n.store, "balancer", time.Minute); l.Mean != 3 || l.Serving != 7 || l.Doubt != Silent {
				t.Errorf("%s has %+v", n.id, l)
			}
		}
	})
}

func TestEntriesAreReadAcrossVersions(t *testing.T) {
	type oldRun struct {
		Metric string             `cbor:"1,keyasint"`
		Times  []autoscaling.Time `cbor:"2,keyasint"`
		Values []float64          `cbor:"3,keyasint"`
	}
	var old struct {
		Group  autoscaling.UID  `cbor:"1,keyasint"`
		Source string           `cbor:"2,keyasint"`
		Time   autoscaling.Time `cbor:"3,keyasint"`
		Runs   []oldRun         `cbor:"4,keyasint"`
	}
	sent := newEntries("g", "balancer", []Sample{{Metric: "m", Value: 4, Doubt: Silent}}, start)[0]
	sent.Serving = 7
	if err := cbor.Unmarshal(encode(sent), &old); err != nil {
		t.Fatal(err)
	}
	var back entry
	if err := cbor.Unmarshal(encode(old), &back); err != nil {
		t.Fatal(err)
	}
	if got := back.samples(); back.Serving != 0 || len(got) != 1 || got[0] != (Sample{Metric: "m", Value: 4, Time: start}) {
		t.Errorf("%+v", back)
	}
}
