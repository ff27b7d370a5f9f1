package metrics

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Unanswered is the metric of the source "balancer" for requests per second whose clients gave up. It is for findings,
// not for rules: it has samples only while it is above 0, so most groups need no series for it.
const Unanswered = "unanswered"

// HiddenQueue is likewise for findings. It has samples only while requests pile up inside the instances: the highest
// providers.Queue.Parallel of the nodes.
const HiddenQueue = "hidden_queue"

// Pinned is likewise for findings. It has samples only while providers.Queue.Pinned is above 0.
const Pinned = "pinned"

// Query selects the points of one metric in [From, To).
type Query struct {
	Source    string
	Metric    string
	Statistic autoscaling.Statistic
	From, To  autoscaling.Time
	Period    time.Duration
}

// Point is a metric's value over the period that begins at Time.
type Point struct {
	Time    autoscaling.Time
	Value   float64
	Samples int32
}

// maxPoints bounds the result of a query.
const maxPoints = 10_000

// Query returns the points of a metric, oldest first. Periods without samples have
// no point. If the periods were rounded to minutes, the minute that is not over is a point of its own.
func (s *Store) Query(uid autoscaling.UID, q Query) ([]Point, error) {
	period := int64(q.Period / time.Second)
	from, to := int64(q.From/1e6), int64(q.To/1e6)
	switch {
	case period < 1:
		return nil, autoscaling.FieldErrorf("period", "must be at least a second")
	case from >= to:
		return nil, autoscaling.FieldErrorf("to", "must be after from")
	case (to-from)/period > maxPoints:
		return nil, autoscaling.FieldErrorf("period", "is too short: the result would exceed %d points", maxPoints)
	}
	var points []Point
	add := func(start, _, _ int64, b buckets, _ bool) {
		if len(b) > 0 {
			points = append(points, Point{
				Time: autoscaling.Time(start * 1e6), Value: b.statistic(q.Statistic), Samples: int32(min(b.count(), 1<<30)),
			})
		}
	}
	key := seriesKey{q.Source, q.Metric}
	if rest := s.each(uid, key, from, to, to, period, add); rest < to {
		s.each(uid, key, rest, to, to, coarseWidth, add)
	}
	return points, nil
}

// Window selects the newest periods of a metric, for the evaluation of an alarm.
type Window struct {
	Metric  autoscaling.Metric
	Period  time.Duration
	Periods int32
	Until   autoscaling.Time // now
	// Born is when the group was created. It has no earlier samples.
	Born autoscaling.Time
}

// Overhang returns by how much the newest period of Datapoints can be longer than Period. For that long, a sample is
// still in the newest period although a period has passed since its arrival.
func (w Window) Overhang() time.Duration {
	switch {
	case w.Metric.Statistic == autoscaling.StatisticSum:
		return 0
	case w.Period >= coarseWidth*time.Second && time.Duration(w.Periods)*w.Period > autoscaling.SecondsKept:
		return coarseWidth * time.Second
	}
	return fineWidth * time.Second
}

// Datapoints returns the periods of a window, oldest first. A period without
// samples has a point that is not present.
//
// The newest period includes the current second in addition to its full length, so
// that a breach shows within a second. Otherwise, a period of one second would
// contain only the part of the current second that has passed. Sums use complete
// seconds only. If the ends of a period are rounded, its sum is scaled to the period's length.
func (s *Store) Datapoints(uid autoscaling.UID, w Window) []autoscaling.Datapoint {
	points := make([]autoscaling.Datapoint, w.Periods)
	width := max(1, int64(w.Period/time.Second))
	to := int64(w.Until / 1e6)
	from, end := to-int64(w.Periods)*width, to+1
	if w.Metric.Statistic == autoscaling.StatisticSum {
		end = to
	}
	key := keyOf(w.Metric)
	since, negative := s.knownSince(uid, key, w.Born)
	steady, silent := s.steadySince(uid, key, to)
	at := 0
	s.each(uid, key, from, to, end, width, func(_, begin, until int64, b buckets, cut bool) {
		if points[at].Partial = cut || begin < since; len(b) > 0 {
			points[at].Value, points[at].Present = b.statistic(w.Metric.Statistic), true
			if w.Metric.Statistic == autoscaling.StatisticSum {
				points[at].Value *= w.Period.Seconds() / float64(until-begin)
			}
			points[at].Representative = points[at].Partial && !cut && begin >= steady &&
				w.Metric.Statistic != autoscaling.StatisticSum
			if begin <= silent && !points[at].Partial { // a lower bound counts as it is, except for a scale-in
				points[at].Partial, points[at].Representative = true, true
			}
		}
		at++
	})
	for at := range points {
		points[at].Partial = points[at].Partial || from+int64(at)*width < since
		points[at].Negative = points[at].Partial && negative
	}
	return points
}

// each visits period after period of a series, from..to; the last one goes on until
// end. A period that begins before the fine line does comes from the coarse one. Then the
// ends of all periods are rounded down to the minute, so that none of them lacks what
// another one does not have. If end is after to, the last period includes the minute that is not over.
//
// do gets the start of each period, the seconds [begin, until) that count for it, and
// whether the series has dropped samples of the period. each returns where the last period ends.
func (s *Store) each(
	uid autoscaling.UID, key seriesKey, from, to, end, period int64, do func(start, begin, until int64, b buckets, cut bool),
) (until int64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	g := s.groups[uid]
	if g == nil {
		return end
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	found := g.series[key]
	if found == nil {
		return end
	}
	fineFrom := found.fine.newest() - int64(fineKept)
	if period%coarseWidth == 0 { // only whole minutes can stand in for seconds that were dropped early
		fineFrom = max(fineFrom, found.fine.from)
	}
	width := int64(1)
	if from < fineFrom && period >= coarseWidth {
		width = coarseWidth
	}
	for start := from; start < to; start += period {
		begin := start - start%width
		l := &found.fine
		if begin < fineFrom && period >= coarseWidth {
			l = &found.coarse
		}
		until = start + period
		if until >= to {
			until = end
		}
		if until <= to {
			until -= until % width
		}
		oldest := l.newest() - int64(l.kept)*l.width
		do(start, begin, until, l.between(begin, until), begin < l.from || begin < oldest && oldest < until)
	}
	return until
}
