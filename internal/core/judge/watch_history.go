package judge

import (
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/fsm"
)

// baselineRequests is how many requests a baseline should have. On a quiet site it reaches further back for them.
const baselineRequests = 100

// listenTimeout is how long an instance may be in service without an open port before its errors count.
const listenTimeout = 90 * time.Second

// ResponseHistory is what the balancers have counted for a group, outside of the gaps of deploys.
type ResponseHistory struct {
	Samples []ResponseSample // oldest first
	// ResumeTime is the end of the last gap, or when this leader started to count.
	ResumeTime autoscaling.Time
}

// ResponseSample is the change of a group's counts between two readings.
type ResponseSample struct {
	Time                   autoscaling.Time // of the second reading
	Requests, Errors, Open int64
}

// HasDeployGap reports whether a refresh has left a group of the namespace without an instance in service, now or so
// recently that the balancers still report it. Any service may depend on that group, so errors say nothing then.
func HasDeployGap(r fsm.Reader, namespace string, now autoscaling.Time) bool {
	for g := range r.Groups(namespace) {
		if g.Refresh.Runs() && g.Desired > 0 && !servesSince(r, g, now.Add(-reportDelay)) {
			return true
		}
	}
	return false
}

func servesSince(r fsm.Reader, g *autoscaling.Group, since autoscaling.Time) bool {
	for i := range r.Instances(g.UID) {
		isStarting := g.Refresh.HadOpenPorts && len(i.OpenPorts()) == 0 && since < i.StateTime.Add(listenTimeout)
		if i.State == autoscaling.InService && i.StateTime <= since && !isStarting {
			return true
		}
	}
	return false
}

// observedFor returns when the history covers a duration after start without an interruption. Interruptions delay that
// by at most maxExtension.
func (h ResponseHistory) observedFor(start autoscaling.Time, duration time.Duration) autoscaling.Time {
	return min(max(start, h.ResumeTime), start.Add(maxExtension)).Add(duration)
}

func (h ResponseHistory) since(start autoscaling.Time) (sum errorRate) {
	for _, s := range h.Samples {
		if s.Time > start {
			sum = sum.plus(s)
		}
	}
	return sum.capped()
}

// baseline returns the error rate of the window before a time. If the end of that window is clearly worse, an outage
// has started, and only the end counts.
func (h ResponseHistory) baseline(until autoscaling.Time) errorRate {
	var whole errorRate
	var ends []errorRate // shortest first
	var opened int64
	for _, s := range slices.Backward(h.Samples) {
		if s.Time > until {
			continue
		}
		if until.Sub(s.Time) >= autoscaling.RefreshWindow && whole.requests >= baselineRequests {
			break
		}
		whole = whole.plus(s)
		opened += s.Open
		end := whole
		if hangs := opened >= minErrors && 2*opened > end.requests; hangs { // these requests fail when they time out
			end.errors += opened
		}
		ends = append(ends, end)
	}
	for _, end := range ends {
		if end.errors > 0 && end.lowerBound() > whole.share() {
			return end.capped()
		}
	}
	return whole.capped()
}

// errorRate counts requests when they start and errors when they end, so it may have more errors than requests.
type errorRate struct{ requests, errors int64 }

func (r errorRate) plus(s ResponseSample) errorRate {
	return errorRate{r.requests + s.Requests, r.errors + s.Errors}
}

func (r errorRate) capped() errorRate { return errorRate{max(r.requests, r.errors), r.errors} }

func (r errorRate) share() float64 { return float64(r.errors) / float64(max(r.requests, r.errors, 1)) }

func (r errorRate) lowerBound() float64 { return scaling.WilsonLowerBound(r.errors, r.requests) }

// usualPeak returns the share of errors that a site with this rate may reach by itself. Errors come in bursts, so their
// share swings by more than that of independent requests would.
func (r errorRate) usualPeak() float64 { return r.share() + min(r.share(), (1-r.share())/3) }

// exceeds is the canary's test, with a margin for the baseline, too: that is measured once, and may have been lucky.
// The two margins add up as those of independent samples do.
func (r errorRate) exceeds(was errorRate, limit float64) bool {
	if r.errors < minErrors || was.requests == 0 {
		return false
	}
	upperBound := 1 - scaling.WilsonLowerBound(was.requests-was.errors, was.requests)
	margin := math.Hypot(r.share()-r.lowerBound(), upperBound-was.share())
	return r.share()-was.usualPeak()-margin > limit
}

// isComparable reports whether the rates say anything: the version works, or its total failure would have been found.
func (r errorRate) isComparable(was errorRate, limit float64) bool {
	if r.requests < minCompared || was.requests == 0 {
		return false
	}
	totalFailure := errorRate{r.requests, r.requests}
	return r.share() <= limit || totalFailure.exceeds(was, limit)
}
