package scaling

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	growth   = 1.02 // of the capacity in a good minute
	optimism = 1.5  // the capacity grows to at most this many times a rate that was seen
	retreat  = 0.9  // the share of a rate that was too high which becomes the capacity
	// Below lowLoad of the capacity, slow requests are unlikely to come from load.
	lowLoad       = 0.7
	leastCapacity = 0.01

	goodToEnd    = 5   // minutes in a row that end an episode
	witnessDecay = 0.8 // for each minute
	leastHeard   = 30  // requests of a fast witness; fewer may all have missed a slow path

	// The wait doubles while limits differ by less than sameLimit.
	shortestWait, longestWait = 30 * time.Minute, 8 * time.Hour
	sameLimit                 = 0.25

	// Failures above failingShare within deployMemory are blamed on the deploy.
	deployMemory = 30 * time.Minute
	failingShare = 0.05
)

// Tally counts requests that have ended. Slow includes Failed.
type Tally struct{ Requests, Slow, Failed float64 }

// Plus returns the sum.
func (t Tally) Plus(other Tally) Tally {
	return Tally{t.Requests + other.Requests, t.Slow + other.Slow, t.Failed + other.Failed}
}

func (t Tally) slowShare() float64 { return t.Slow / max(t.Requests, 1) }

// exceeds reports whether more requests were slow than the allowance and chance explain.
func (t Tally) exceeds(allowance float64) bool {
	return t.Slow > allowance*t.Requests+math.Sqrt(allowance*t.Requests)
}

// evidence is what one judgment rests on. Rates are per second and instance.
type evidence struct {
	now                 autoscaling.Time
	allowance           float64
	all, worst, witness Tally // worst is the instance with the most slow requests
	instances           int
	offered             float64 // the highest rate lately
	completed           float64
	fleet               *Fleet
	isSettling          bool // the group has just grown, or works off a backlog
	observes            bool // the rule must not change the traffic, so it gets no witness
}

func (e *evidence) isAtMax() bool { return e.fleet.Desired >= e.fleet.Max && !e.fleet.Launching }

func (e *evidence) isSwamped() bool { return e.all.Failed > e.all.Requests/2 }

// learn returns the belief after a judgment.
func learn(b autoscaling.Belief, e evidence) autoscaling.Belief {
	episode := &b.Episode
	if episode.HasWitness {
		hearWitness(episode, b.Case, e)
	}
	b.Case = caseOf(b, e)
	if b.Case != autoscaling.CaseMet && b.Case != autoscaling.CaseChance {
		b.Exceeded, episode.GoodInARow = e.now, 0
	}
	opensEpisode := b.Case == autoscaling.CaseLimit || b.Case == autoscaling.CaseAsksWitness
	if opensEpisode && episode.Before == 0 {
		episode.Before, episode.Size = b.Capacity, e.fleet.Desired
	}
	episode.IsSwamped = episode.Before > 0 && e.isSwamped()
	switch b.Case {
	case autoscaling.CaseMet:
		return afterGoodMinute(b, e)
	case autoscaling.CaseLimit:
		isSame := math.Abs(e.offered-b.Limit) <= sameLimit*b.Limit
		if b.Wait = min(2*b.Wait, longestWait); !isSame {
			b.Wait = shortestWait
		}
		retreatFrom(&b, e.offered)
		b.Limit, b.WaitUntil = e.offered, e.now.Add(b.Wait)
	case autoscaling.CaseAsksWitness:
		episode.HasWitness = true
	case autoscaling.CaseQueue, autoscaling.CaseDearerDeploy:
		if episode.HasWitness {
			retreatFrom(&b, min(e.offered, e.completed))
		}
		episode.Before, episode.NotFromLoad, b.WaitUntil = b.Capacity, false, e.now.Add(shortestWait)
		if e.isAtMax() { // it has answered, and no spare does its work
			dismissWitness(episode)
		}
	case autoscaling.CaseNotFromLoad:
		b.Capacity, b.Limit, b.WaitUntil, episode.NotFromLoad = max(b.Capacity, episode.Before), 0, 0, true
	}
	return b
}

// hearWitness adds a minute to the testimony. That the witness was fast earlier says nothing about a new cause.
func hearWitness(episode *autoscaling.Episode, previous autoscaling.LatencyCase, e evidence) {
	minute, hasJustCollapsed := e.witness, e.isSwamped() && !episode.IsSwamped
	switch {
	case previous == autoscaling.CaseMet, hasJustCollapsed: // a part of this minute was before the cause
		episode.WitnessRequests, episode.WitnessSlow = 0, 0
	case previous == autoscaling.CaseQueue:
		episode.WitnessRequests, episode.WitnessSlow = minute.Requests, minute.Slow
	default:
		episode.WitnessRequests = witnessDecay*episode.WitnessRequests + minute.Requests
		episode.WitnessSlow = witnessDecay*episode.WitnessSlow + minute.Slow
	}
}

// retreatFrom lowers the capacity below a rate that was too high.
func retreatFrom(b *autoscaling.Belief, rate float64) {
	b.Capacity, b.HadEpisode = max(min(b.Capacity, retreat*rate), leastCapacity), true
}

func dismissWitness(e *autoscaling.Episode) {
	e.HasWitness, e.WitnessRequests, e.WitnessSlow = false, 0, 0
}

func afterGoodMinute(b autoscaling.Belief, e evidence) autoscaling.Belief {
	switch {
	case b.Episode.GoodInARow+1 == goodToEnd:
		b.Episode = autoscaling.Episode{}
	case b.Episode.Before > 0:
		b.Episode.GoodInARow++
	case e.now >= b.WaitUntil:
		b.Capacity = max(b.Capacity, min(growth*b.Capacity, optimism*e.offered))
	}
	return b
}

func caseOf(b autoscaling.Belief, e evidence) autoscaling.LatencyCase {
	slow, allowed := e.all.slowShare(), e.allowance*e.all.Requests
	others := Tally{Requests: e.all.Requests - e.worst.Requests, Slow: e.all.Slow - e.worst.Slow}.slowShare()
	isInEpisode := b.Episode.Before > 0
	isProbing := e.offered >= lowLoad*b.Capacity && e.now >= b.WaitUntil
	blamesLoad := b.Case == autoscaling.CaseQueue || b.Case == autoscaling.CaseDearerDeploy
	isSettledAtMax := blamesLoad && e.isAtMax() && !b.Episode.HasWitness
	awaitsLaunch := isInEpisode && e.fleet.Launching && !b.Episode.IsSwamped // a new instance may drown at once
	switch {
	case slow <= e.allowance:
		return autoscaling.CaseMet
	case e.all.Slow < allowed+math.Sqrt(allowed):
		return autoscaling.CaseChance
	case isSettledAtMax && e.offered >= b.Capacity/2: // the former witness takes up to half
		return b.Case
	case retreat*e.offered >= b.Capacity && !e.isAtMax():
		return autoscaling.CaseSurge
	case e.instances >= 3 && others <= e.allowance && others < slow/4:
		return autoscaling.CaseOneInstance
	case !isInEpisode && isProbing, e.observes:
		return autoscaling.CaseLimit
	case awaitsLaunch, e.fleet.Refreshing:
		return autoscaling.CaseLaunching
	case !b.Episode.HasWitness:
		return autoscaling.CaseAsksWitness
	}
	return testimony(b, e)
}

// testimony returns what the witness shows.
func testimony(b autoscaling.Belief, e evidence) autoscaling.LatencyCase {
	requests, slow := b.Episode.WitnessRequests, b.Episode.WitnessSlow
	atMost, others := slow+math.Sqrt(slow+1), e.all.slowShare()
	isSlow := Tally{Requests: requests, Slow: slow}.exceeds(e.allowance)
	// A witness near the allowance would never decide, however long the others' queues are.
	isFarBetter := !isSlow && atMost <= min(others/4, 2*e.allowance)*requests
	hasBeenFast := isFarBetter || atMost <= min(others/2, e.allowance)*requests
	isFast := hasBeenFast && !e.witness.exceeds(e.allowance)
	followsDeploy := b.DeployTime != 0 && e.now.Sub(b.DeployTime) < deployMemory
	// A version that fails on the witness too is broken.
	failsFromLoad := e.all.Failed > failingShare*e.all.Requests && e.witness.Failed < failingShare*e.witness.Requests/2
	isDearer := followsDeploy && failsFromLoad
	wouldRetreat := isFast || isDearer
	switch {
	case wouldRetreat && b.HadEpisode && e.isSettling:
		return autoscaling.CaseLaunching
	case isFast && requests >= leastHeard:
		return autoscaling.CaseQueue
	case isDearer:
		return autoscaling.CaseDearerDeploy
	case isSlow:
		return autoscaling.CaseNotFromLoad
	}
	return autoscaling.CaseAsksWitness
}
