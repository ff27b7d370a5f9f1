package scaling

import (
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Traffic is what the balancers have counted for a group since the previous sample. See providers.Queue.
type Traffic struct {
	Span      time.Duration // what the counts cover
	Arrivals  float64
	Completed float64
	LongWaits float64

	// These describe the end of the span.

	Queued  float64
	Oldest  time.Duration
	Serving float64 // the capacity in service, warming instances included
	Partial bool    // a node is silent, so the counts are lower bounds

	// CountsInstances is set if the balancers count the responses of each instance. The next two fields are needed only
	// while Scaler.ComparesInstances.
	CountsInstances bool
	Instances       []InstanceTraffic // the oldest first
	IsStopping      bool              // an instance has left service, and still runs
}

// UsualOver is the time whose mean are a group's usual arrivals.
const UsualOver = 5 * time.Minute

const (
	// longWait is providers.LongWait.
	longWait = 3 * time.Second
	// A measurement has the newest mostSamples. It is enough with as many, or with leastSamples and leastResponses.
	mostSamples    = 10
	leastSamples   = 2
	leastResponses = 30
	// A measurement takes the arrivals as at most burstFactor times its median sample, plus burstSlack requests in each
	// sample: at a low rate, most samples are empty.
	burstFactor = 1.5
	burstSlack  = 3

	// The usual arrivals count once leastUsual is known. Samples with a wait of calmWait are left out, and so are
	// those in which nothing serves, and the sample before either.
	leastUsual = 10 * time.Second
	calmWait   = time.Second
	// recentOver is the time constant of the arrivals that the demand size follows.
	recentOver = 10 * time.Second
)

// isValid is false for counts that are negative or no numbers.
func (t *Traffic) isValid() bool {
	return t.Span > 0 && areFinite(t.Arrivals, t.Completed, t.LongWaits, t.Queued, t.Serving) &&
		min(t.Arrivals, t.Completed, t.LongWaits, t.Queued, t.Serving) >= 0
}

// gauge measures what arrives at a group, and what the group completes while a queue keeps all its instances busy.
type gauge struct {
	last   Traffic
	recent float64       // arrivals a second
	usual  float64       // likewise
	known  time.Duration // for how long usual has been measured, at most UsualOver
	// unusual is how many more requests than usual have come since the samples were last calm.
	unusual float64

	stoodAt autoscaling.Time // the end of the last sample throughout which requests waited
	// samples has such samples since the queue was last empty or the capacity changed. The newest of count is at
	// (count - 1) % mostSamples. Together they cover stoodFor.
	samples  [mostSamples]Traffic
	count    int
	stoodFor time.Duration
	isFresh  bool // the last sample is one of them, and nothing has been decided from it
}

// measurement has the rates of the newest samples in which the queue stood.
type measurement struct {
	arrivals, completed float64 // a second
	serving             float64
	isEnough            bool
	isShort             bool // more requests arrive than are completed, by more than chance
}

func (m measurement) isDraining() bool { return m.completed > drainingBy*m.arrivals }

func (g *gauge) see(now autoscaling.Time, t Traffic) {
	was := g.last
	g.last = t
	if isFirst := was.Span == 0; isFirst {
		g.recent = t.Arrivals / t.Span.Seconds()
	}
	g.average(&was, &t)

	isSteady := t.Serving == was.Serving && t.Partial == was.Partial
	if t.Queued == 0 || !isSteady {
		g.count = 0
		g.stoodFor = 0
	}
	// The sample in which a surge begins has idle time and the arrivals of before, so it would give too small a size.
	hasWaited := t.Oldest >= min(t.Span, longWait) || t.LongWaits > 0
	stands := hasWaited && was.Queued > 0 && t.Queued > 0 && t.Serving > 0
	if stands {
		g.stoodAt = now
	}
	g.isFresh = stands && isSteady
	if g.isFresh {
		g.samples[g.count%mostSamples] = t
		g.count++
		g.stoodFor += t.Span
	}
}

func (g *gauge) average(was, t *Traffic) {
	rate := t.Arrivals / t.Span.Seconds()
	if rate > g.recent || !t.Partial {
		g.recent += (rate - g.recent) * gain(t.Span, recentOver)
	}
	if was.isCalm() && t.isCalm() { // a burst at the end of a sample has not waited yet
		g.known = min(g.known+was.Span, UsualOver)
		g.usual += (was.Arrivals/was.Span.Seconds() - g.usual) * gain(was.Span, g.known)
		g.unusual = 0
	}
	g.unusual += t.Arrivals - g.usual*t.Span.Seconds()
}

func (t *Traffic) isCalm() bool { return t.Oldest < calmWait && t.LongWaits == 0 && t.Serving > 0 }

// hasLongWait reports whether a request has waited so long that the group counts as too small.
func (g *gauge) hasLongWait() bool { return g.last.Oldest >= longWait || g.last.LongWaits > 0 }

// stoodWithin reports whether the queue has stood in the time before now.
func (g *gauge) stoodWithin(d time.Duration, now autoscaling.Time) bool {
	return g.stoodAt != autoscaling.Never && now.Sub(g.stoodAt) <= d
}

// measure needs at least one sample.
func (g *gauge) measure() measurement {
	samples := g.samples[:min(g.count, mostSamples)]
	var seconds, arrivals, completed float64
	var limits [mostSamples]float64
	for n, t := range samples {
		seconds += t.Span.Seconds()
		arrivals += t.Arrivals
		completed += t.Completed
		limits[n] = (burstFactor*t.Arrivals + burstSlack) / t.Span.Seconds()
	}
	slices.Sort(limits[:len(samples)])
	arrivals = min(arrivals, limits[(len(samples)-1)/2]*seconds)
	hasResponses := len(samples) >= leastSamples && completed >= leastResponses
	return measurement{
		arrivals: arrivals / seconds, completed: completed / seconds, serving: g.last.Serving,
		isEnough: hasResponses || len(samples) == mostSamples,
		isShort:  arrivals-completed > math.Sqrt(completed),
	}
}
