package scaling

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// longestLag is how old the data of a sample may be: a mean of a minute, which is scraped and then queried.
	longestLag = 90 * time.Second
	// Growth by less than lagGrowth is too little for a lag to matter.
	lagGrowth = 1.1
	// A metric has no lag from promptVotes on. mostVotes bounds the count, since a sender may change.
	promptVotes = 3
	mostVotes   = 10
)

// lag finds the capacity that a sample from outside was measured on. Just after growth that may be the former one.
type lag struct {
	negated       peak // of the serving capacity, so that it has the lowest
	load, serving float64
	previous      struct{ value, serving float64 }
	votes         int // changes of size that the value has followed immediately, less the others
}

// vote notes whether the total or the value was the steadier across a change of size.
func (l *lag) vote(o *Observation) {
	was := l.previous
	l.previous.value, l.previous.serving = o.Value, o.Serving
	isResized := max(o.Serving, was.serving) > lagGrowth*min(o.Serving, was.serving)
	switch {
	case !isResized || was.value == 0:
	case math.Abs(o.Value-was.value*was.serving/o.Serving) < math.Abs(o.Value-was.value):
		l.votes = min(l.votes+1, mostVotes)
	default:
		l.votes = max(l.votes-1, -mostVotes)
	}
}

// servingOf counts new instances as far as the value has fallen, and all of them after longestLag.
func (l *lag) servingOf(at autoscaling.Time, o *Observation) float64 {
	l.vote(o)
	l.negated.expire(at.Add(-longestLag))
	l.negated.add(at, -int32(min(o.Serving, largestCapacity)))
	least, serving := max(l.serving, -float64(l.negated.highest())), o.Serving
	if l.votes < promptVotes && serving > lagGrowth*least && o.Value > 0 {
		serving = min(serving, max(least, l.load/o.Value))
	}
	l.load, l.serving = o.Value*serving, serving
	return serving
}
