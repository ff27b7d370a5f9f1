package scaling

import (
	"cmp"
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	day = 24 * time.Hour
	// longestHorizon bounds the launch time, so that the profile ahead is always that of earlier days.
	longestHorizon = 12 * time.Hour
	// mostPending bounds the forecasts that wait for their outcome. With a longer horizon only some are scored.
	mostPending = 128
	// The shortfall is a guess until forecasts were scored for guessFor. The weights are 0 until fitAfter.
	guessFor = 10 * time.Minute
	fitAfter = time.Hour
)

// sample is the load of the period that ends at a time.
type sample struct {
	end    autoscaling.Time
	period time.Duration
	load   float64
	// unit is the load of one instance at 100 %. Constants that are loads are multiples of it, and nothing that is
	// remembered depends on it.
	unit float64
}

// forecaster predicts the total load one launch time ahead, and by how much it usually falls short. DESIGN.md has the
// formulas.
type forecaster struct {
	model
	days Profile

	pending []prediction // from oldest on
	oldest  int

	surge     surge
	incidents []autoscaling.Time // their starts, for about a day

	// These spare most steps the work on the profile.
	now, ahead profileLine
}

// model is what a forecaster has learned, besides its profile.
type model struct {
	last             autoscaling.Time // end of the newest sample
	observed, scored time.Duration
	a1, a5, a30      float64 // averages of the load, by their minutes
	p30              float64 // that of the profile
	recent, usual    float64 // mean squares of the shortfall
	fit              fit

	slot    slotSums // of the running slot
	untaken int64    // the oldest slot that has ended and has not been taken; 0: none
}

// prediction is a forecast that waits for its outcome.
type prediction struct {
	made                autoscaling.Time
	span                time.Duration // the time that it stands for
	load, shortfall, a1 float64
	terms               vector
}

type slotSums struct {
	number           int64
	loads, scores    int
	load, shortfall2 float64
}

// step learns from a sample. It returns the forecast and the shortfall to expect of it.
func (f *forecaster) step(s sample, launchTime time.Duration) (load, shortfall float64) {
	middle := s.end.Add(-s.period / 2)
	elapsed := f.advance(s, middle)
	horizon := (min(max(launchTime, 0), longestHorizon) + 2*s.period - 1).Truncate(s.period)

	f.score(s, horizon)
	f.a1 += (s.load - f.a1) * gain(elapsed, time.Minute)
	f.a5 += (s.load - f.a5) * gain(elapsed, 5*time.Minute)
	f.a30 += (s.load - f.a30) * gain(elapsed, 30*time.Minute)
	f.slot.loads, f.slot.load = f.slot.loads+1, f.slot.load+s.load
	f.endSlotBefore(middle.Add(s.period))

	p := f.predict(s, middle, horizon, elapsed)
	f.await(&p, s.period, horizon)
	return p.load, p.shortfall
}

// skip passes a period that teaches nothing.
func (f *forecaster) skip(end autoscaling.Time, period time.Duration) {
	f.endSlotBefore(end.Add(period / 2))
}

// advance moves to a sample, and returns the time since the one before. After a gap that is long enough, the averages
// therefore start again.
func (f *forecaster) advance(s sample, middle autoscaling.Time) (elapsed time.Duration) {
	elapsed = s.end.Sub(f.last)
	if f.last == autoscaling.Never {
		elapsed = day
	} else if elapsed < 0 { // it was restored from before time was set back
		elapsed = s.period
	}
	f.endSlotBefore(middle)
	if number := slotOf(middle); number != f.slot.number {
		f.slot = slotSums{number: number}
	}
	f.last, f.observed = s.end, f.observed+min(elapsed, s.period)
	return elapsed
}

// gain is the weight of a new value in an average over a time.
func gain(elapsed, over time.Duration) float64 { return min(1, float64(elapsed)/float64(over)) }

// score compares the load with the forecast of one horizon ago. Older ones were for a gap, and are dropped.
func (f *forecaster) score(s sample, horizon time.Duration) {
	due, half := s.end.Add(-horizon), autoscaling.Time(s.period.Microseconds()/2)
	for ; f.oldest < len(f.pending) && f.pending[f.oldest].made <= due+half; f.oldest++ {
		p := &f.pending[f.oldest]
		if p.made <= due-half {
			continue
		}
		miss := s.load - p.load
		square := max(miss, 0) * max(miss, 0)
		f.scored += p.span
		f.recent += (square - f.recent) * gain(p.span, min(f.scored, time.Hour))
		f.usual += (square - f.usual) * gain(p.span, min(f.scored, day))
		f.slot.scores, f.slot.shortfall2 = f.slot.scores+1, f.slot.shortfall2+square
		// Dividing by the miss keeps an outlier from deciding the weights.
		weight := float64(p.span) / float64(autoscaling.DefaultRulePeriod) / (p.shortfall * max(p.shortfall, math.Abs(miss)))
		f.fit.add(&p.terms, s.load-p.a1, weight)
	}
}

// endSlotBefore records the running slot if t is in a later one.
func (f *forecaster) endSlotBefore(t autoscaling.Time) {
	s := &f.slot
	if s.loads == 0 || slotOf(t) <= s.number {
		return
	}
	if s.number == f.days.newest { // its last seconds were seen again, in another phase
		f.slot = slotSums{}
		return
	}
	square := f.usual
	if s.scores > 0 {
		square = s.shortfall2 / float64(s.scores)
	}
	f.days.put(s.number, autoscaling.LearnedSlot{Load: float32(s.load / float64(s.loads)), Shortfall: float32(math.Sqrt(square))})
	if f.observed >= fitAfter {
		f.fit.solve()
	}
	f.slot, f.untaken = slotSums{}, cmp.Or(f.untaken, s.number)
}

func (f *forecaster) predict(s sample, middle autoscaling.Time, horizon, elapsed time.Duration) prediction {
	p := prediction{made: s.end, a1: f.a1, terms: vector{s.load - f.a1, f.a1 - f.a5, f.a5 - f.a30}}
	now, knowsNow := f.now.at(&f.days, middle)
	ahead, knowsAhead := f.ahead.at(&f.days, middle.Add(horizon))
	if knowsNow && knowsAhead {
		f.p30 += (now - f.p30) * gain(elapsed, 30*time.Minute)
		ratio := min(max((f.a30+s.unit)/(f.p30+s.unit), 0.5), 2)
		p.terms[3], p.terms[4] = ratio*(ahead-now), ratio*ahead-f.a1
	} else {
		f.p30 = f.a30
	}
	p.load = max(0, f.a1+f.fit.weights.dot(&p.terms))
	p.shortfall = f.shortfall(p.load, s.unit, middle.Add(horizon))
	return p
}

// shortfall returns by how much a forecast for a time is expected to fall short.
func (f *forecaster) shortfall(forecast, unit float64, at autoscaling.Time) float64 {
	guess := 0.1 * (forecast + unit)
	if f.scored < guessFor {
		return guess
	}
	daily, known := f.ahead.shortfall2(&f.days, at)
	if !known {
		daily = f.usual
	}
	measured := max(0.01*unit, blendShortfalls(f.recent, f.usual, daily))
	if f.scored < fitAfter { // one step of the load would decide so short a mean
		return min(measured, guess)
	}
	return measured
}

// blendShortfalls combines the mean squares of the last hour, of the last day, and of this time of day.
func blendShortfalls(recent, usual, daily float64) float64 {
	return math.Sqrt(0.3*recent + 0.2*usual + 0.5*daily)
}

// await keeps a forecast until its outcome is known.
func (f *forecaster) await(p *prediction, period, horizon time.Duration) {
	p.span = period
	if horizon > mostPending*period {
		p.span = (horizon/mostPending + period - 1).Truncate(period)
	}
	n := len(f.pending)
	if n > f.oldest && p.made.Sub(f.pending[n-1].made) < p.span {
		return
	}
	if n == cap(f.pending) && f.oldest > n/4 {
		f.pending, f.oldest = f.pending[:copy(f.pending, f.pending[f.oldest:])], 0
	}
	f.pending = append(f.pending, *p)
}
