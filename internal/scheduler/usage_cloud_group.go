package scheduler

import (
	"cmp"
	"hash/crc32"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// meteredGroup is what a cloudMeter knows of a group.
type meteredGroup struct {
	uid       autoscaling.UID
	instances []*autoscaling.Instance // those that take turns
	cursor    uint32                  // of takeTurn
	turns     int                     // the responses that had machines of the group
	readings  map[autoscaling.InstanceID]machineReading
}

// machineReading is what a response has said about a machine.
type machineReading struct {
	values    map[string]metricReading // by metric; an unknown one is missing
	turn      int
	hasFailed bool // its last read; the values are from the one before
}

type metricReading struct {
	value   float64
	serving int32 // the group's capacity at the start of the average
}

// takeTurn returns the instance to read. The order is that of a hash, which mixes old and new instances.
func (g *meteredGroup) takeTurn() *autoscaling.Instance {
	distance := func(i *autoscaling.Instance) uint32 { return crc32.ChecksumIEEE([]byte(i.ID)) - g.cursor }
	next := slices.MinFunc(g.instances, func(a, b *autoscaling.Instance) int {
		return cmp.Compare(distance(a), distance(b))
	})
	g.cursor += distance(next) + 1
	return next
}

// record keeps what a response says about the group's machines.
func (g *meteredGroup) record(v fsm.View, usages map[string]providers.Readings, now autoscaling.Time) {
	turn := g.turns + 1
	serving := map[time.Time]int32{} // the averages of one response mostly start together
	for _, i := range g.instances {
		readings, ok := usages[i.MachineID]
		if !ok {
			continue
		}
		g.turns = turn
		values := map[string]metricReading{}
		for metric, r := range readings {
			start := now.Add(-time.Since(r.Since))
			if includesBoot := start < i.StateTime; includesBoot {
				continue
			}
			if serving[r.Since] == 0 {
				serving[r.Since] = servingAt(v.Instances(g.uid), start) + servingAt(v.FinalInstances(g.uid), start)
			}
			values[metric] = metricReading{value: r.Value, serving: serving[r.Since]}
		}
		g.readings[i.ID] = machineReading{values: values, turn: turn}
	}
}

// recordFailure ends the turn of a machine that could not be read. Its values outlast one failure: that may be the start
// of an outage, and the other machines alone would give a wrong mean.
func (g *meteredGroup) recordFailure(machineID string) {
	n := slices.IndexFunc(g.instances, func(i *autoscaling.Instance) bool { return i.MachineID == machineID })
	if n < 0 {
		return
	}
	id := g.instances[n].ID
	g.turns++
	next := machineReading{turn: g.turns, hasFailed: true}
	if last := g.readings[id]; !last.hasFailed {
		next.values = last.values
	}
	g.readings[id] = next
}

// servingAt returns the capacity that was in service at a time, which may be before this term.
func servingAt(instances iter.Seq[*autoscaling.Instance], at autoscaling.Time) (capacity int32) {
	for i := range instances {
		served := false
		for e := range i.Timeline.All() {
			if e.Time <= at {
				served = e.State == autoscaling.InService
			}
		}
		if served {
			capacity += i.Capacity()
		}
	}
	return capacity
}

func (g *meteredGroup) forget() {
	g.turns = 0
	clear(g.readings)
}

func (g *meteredGroup) keepLast(turns int) {
	maps.DeleteFunc(g.readings, func(_ autoscaling.InstanceID, r machineReading) bool { return r.turn <= g.turns-turns })
}

// samples returns the readings of warm instances for alarms, and the mean for rules. A rule multiplies the mean by the
// present capacity. So while a reading is from another capacity, the mean is a lower bound: only the smallest of them
// is known to have had that load.
func (g *meteredGroup) samples(metric string, serving int32, now autoscaling.Time) (samples []metrics.Sample) {
	mean := metrics.Sample{Metric: metrics.GroupMean(metric), Time: now}
	least := serving
	var sum, weights float64
	for _, i := range g.instances {
		r, ok := g.readings[i.ID].values[metric]
		if !ok {
			continue
		}
		sum += r.value * float64(i.Capacity())
		weights += float64(i.Capacity())
		least = min(least, r.serving)
		if now < i.WarmUntil {
			mean.Doubt = metrics.Warming
			continue
		}
		if r.serving != serving {
			mean.Doubt = metrics.Resized
		}
		sample := metrics.Sample{Metric: metric, Instance: i.ID, Value: rounded(r.value), Time: now}
		samples = append(samples, sample)
	}
	if weights == 0 || serving == 0 {
		return nil
	}
	mean.Value = sum / weights * float64(least) / float64(serving)
	return append(samples, mean)
}
