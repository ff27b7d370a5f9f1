package scaling

import (
	"cmp"
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	growth   = 1.02 // of the capacity in a good minute
	optimism = 1.5  // the capacity grows to at most this many times a rate that was seen
	retreat  = 0.9  // the share of a rate that was too high which becomes the capacity
	// Below lowLoad of the capacity, slow requests are unlikely to come from load.
	lowLoad = 0.7

	goodToEnd    = 5   // minutes in a row that end an episode
	witnessDecay = 0.8 // for each minute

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

// evidence is what one judgment rests on. Rates are per second and instance.
type evidence struct {
	now                 autoscaling.Time
	allowance           float64
	all, worst, witness Tally // worst is the instance with the most slow requests
	instances           int
	offered             float64 // the highest rate lately
	completed           float64
	launching           bool
}

// learn returns the belief after a judgment.
func learn(b autoscaling.Belief, e evidence) autoscaling.Belief {
	episode := &b.Episode
	if episode.HasWitness {
		episode.WitnessRequests = witnessDecay*episode.WitnessRequests + e.witness.Requests
		episode.WitnessSlow = witnessDecay*episode.WitnessSlow + e.witness.Slow
	}
	b.Case = caseOf(b, e)
	if b.Case != autoscaling.CaseMet && b.Case != autoscaling.CaseChance {
		b.Exceeded, episode.GoodInARow = e.now, 0
	}
	switch b.Case {
	case autoscaling.CaseMet:
		return afterGoodMinute(b, e)
	case autoscaling.CaseLimit:
		isSame := math.Abs(e.offered-b.Limit) <= sameLimit*b.Limit
		if b.Wait = min(2*b.Wait, longestWait); !isSame {
			b.Wait = shortestWait
		}
		b.HadEpisode, episode.Before = true, b.Capacity
		b.Capacity, b.Limit, b.WaitUntil = retreat*e.offered, e.offered, e.now.Add(b.Wait)
	case autoscaling.CaseAsksWitness:
		b.HadEpisode, episode.Before, episode.HasWitness = true, cmp.Or(episode.Before, b.Capacity), true
	case autoscaling.CaseQueue:
		b.Capacity, b.WaitUntil = retreat*min(e.offered, e.completed), e.now.Add(shortestWait)
		episode.NotFromLoad = false
	case autoscaling.CaseDearerDeploy:
		b.Capacity = min(b.Capacity, retreat*e.completed)
		episode.Before = b.Capacity
	case autoscaling.CaseNotFromLoad:
		b.Capacity, episode.NotFromLoad = episode.Before, true
	}
	return b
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
	switch {
	case slow <= e.allowance:
		return autoscaling.CaseMet
	case e.all.Slow < allowed+math.Sqrt(allowed):
		return autoscaling.CaseChance
	case retreat*e.offered >= b.Capacity:
		return autoscaling.CaseSurge
	case e.instances >= 3 && others <= e.allowance && others < slow/4:
		return autoscaling.CaseOneInstance
	case !isInEpisode && e.offered >= lowLoad*b.Capacity:
		return autoscaling.CaseLimit
	case isInEpisode && e.launching:
		return autoscaling.CaseLaunching
	case !b.Episode.HasWitness:
		return autoscaling.CaseAsksWitness
	}
	return testimony(b, e)
}

// testimony returns what the witness shows.
func testimony(b autoscaling.Belief, e evidence) autoscaling.LatencyCase {
	requests, slow := b.Episode.WitnessRequests, b.Episode.WitnessSlow
	isFast := slow+math.Sqrt(slow+1) <= min(e.all.slowShare()/2, e.allowance)*requests
	isSlow := slow > e.allowance*requests+math.Sqrt(e.allowance*requests)
	followsDeploy := b.DeployTime != 0 && e.now.Sub(b.DeployTime) < deployMemory
	switch {
	case isFast:
		return autoscaling.CaseQueue
	case followsDeploy && e.all.Failed > failingShare*e.all.Requests:
		return autoscaling.CaseDearerDeploy
	case isSlow:
		return autoscaling.CaseNotFromLoad
	}
	return autoscaling.CaseAsksWitness
}
