package builtin

import (
	"math"
	"net/http"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
)

const (
	// fullMemory is how long a target counts as full after a request has found it so.
	fullMemory = 5 * time.Second
	// A target loses its clients if at least fewestLost have left in lossSpan, and more than it has served.
	fewestLost = 3
	lossSpan   = 3 * time.Second
	// Likewise, it fails most requests if it has failed at least fewestFailures.
	fewestFailures = 3
	// A target is outrun if it responds at topSpeed of its highest rate, and gets outrunBy times that rate.
	topSpeed = 0.8
	outrunBy = 1.25
	// paceSpan is the time over which a target's pace is sampled, and paceDrift how much an old record fades with each.
	paceSpan  = 2 * time.Second
	paceDrift = 1.01
	// paceGain is the weight of one sample in the mean rate.
	paceGain = 0.3
)

// history is what became of this node's last requests to a target. The gate's mutex guards it.
type history struct {
	sent      overload.Recent
	good, bad overload.Recent // responses with a status below 500, and the others
	lost      overload.Recent // clients that waited for the target and left
	fullAt    time.Time       // when a request last found the gate full, or a test all workers held
	completed int64           // good responses since the last report
	pace      pace

	allGood, allBad uint64 // since the target joined the pool
}

func (h *history) add(now time.Time, status int, took time.Duration) {
	switch {
	case status == 0:
	case status >= http.StatusInternalServerError:
		h.bad.Add(now, 1)
		h.allBad++
	default:
		h.good.Add(now, 1)
		h.completed++
		h.allGood++
		h.pace.add(now, took)
	}
}

func (h *history) losesClients(now time.Time) bool {
	lost := h.lost.Sum(now, lossSpan)
	return lost >= fewestLost && lost > h.good.Sum(now, lossSpan)
}

// isOutrun reports whether the target works as fast as it ever has, and gets clearly more. A dependency that slows down
// does not look like that: it lowers the responses and adds no requests.
func (h *history) isOutrun(now time.Time) bool {
	highest := h.pace.highestRate * secondsOfLossSpan(now)
	sent := float64(h.sent.Sum(now, lossSpan))
	good := float64(h.good.Sum(now, lossSpan))
	getsMore := sent > outrunBy*max(highest, good) && sent > good+2*math.Sqrt(good)
	return highest > 0 && good >= topSpeed*highest && getsMore
}

// secondsOfLossSpan returns the time that a sum over lossSpan covers, whose last second has not ended.
func secondsOfLossSpan(now time.Time) float64 {
	thisSecond := time.Duration(now.Nanosecond())
	return (lossSpan - time.Second + thisSecond).Seconds()
}

func (h *history) failsMost(now time.Time) bool {
	bad := h.bad.Sum(now, lossSpan)
	return bad >= fewestFailures && bad > h.good.Sum(now, lossSpan)
}

// pace estimates how many requests a target works on at a time, by Little's law: its highest lasting rate of
// responses, times what a response takes when it does not wait.
type pace struct {
	since     time.Time // of the current sample
	responses int
	took      time.Duration // by all of them

	highestRate float64 // responses a second, in one sample
	meanRate    float64 // of the last samples
	highestMean float64
	lowestTime  float64 // seconds
}

func (p *pace) add(now time.Time, took time.Duration) {
	span := now.Sub(p.since)
	if span >= paceSpan {
		p.endSample(span)
		p.since = now
	}
	p.responses++
	p.took += took
}

func (p *pace) endSample(span time.Duration) {
	if p.responses == 0 {
		return
	}
	mean := p.took.Seconds() / float64(p.responses)
	if p.lowestTime == 0 {
		p.lowestTime = mean
	}
	p.lowestTime = min(mean, p.lowestTime*paceDrift)
	rate := float64(p.responses) / span.Seconds()
	p.highestRate = max(rate, p.highestRate/paceDrift)
	p.meanRate += (rate - p.meanRate) * paceGain
	p.highestMean = max(p.meanRate, p.highestMean/paceDrift)
	p.responses = 0
	p.took = 0
}

func (p *pace) parallel() int32 { return int32(math.Ceil(p.highestMean * p.lowestTime)) }

// loseClient records that a client has left while it waited for the target.
func (g *gate) loseClient() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.history.lost.Add(time.Now(), 1)
}

// isBusy reports whether the target is at its limit and serves what it gets. A check that times out has then waited
// behind requests, and says nothing against it.
func (g *gate) isBusy(now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	h := &g.history
	isAtLimit := g.isFull() || now.Sub(h.fullAt) < fullMemory
	return isAtLimit && h.good.Sum(now, overload.Memory) > h.bad.Sum(now, overload.Memory)
}

func (g *gate) takeCompleted() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	completed := g.history.completed
	g.history.completed = 0
	return completed
}

// addResponsesTo adds the target's responses to those of its instance.
func (t *target) addResponsesTo(q providers.Queue) {
	t.gate.mu.Lock()
	defer t.gate.mu.Unlock()
	h := &t.gate.history
	if h.allGood > 0 {
		q.Good[t.key.instance] += h.allGood
	}
	if h.allBad > 0 {
		q.Errors[t.key.instance] += h.allBad
	}
	if broken := t.broken.Load(); broken > 0 {
		q.Broken[t.key.instance] += broken
	}
}
