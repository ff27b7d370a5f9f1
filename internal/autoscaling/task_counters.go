package autoscaling

// TaskCounts counts the tasks of workers. Ended includes Failed.
type TaskCounts struct {
	Ended  int64 `cbor:"1,keyasint,omitempty"`
	Failed int64 `cbor:"2,keyasint,omitempty"`
}

// Plus returns the sum.
func (c TaskCounts) Plus(other TaskCounts) TaskCounts {
	return TaskCounts{c.Ended + other.Ended, c.Failed + other.Failed}
}

// CounterReading has the values of a load rule's counters.
type CounterReading struct {
	CountersID uint64     `cbor:"1,keyasint,omitempty"` // 0: there is no reading
	Totals     TaskCounts `cbor:"2,keyasint,omitempty"`
}

// Since returns the tasks between two readings. It returns none if a counter has fallen, as when a worker takes its counts
// with it, or if the queries have changed.
func (r CounterReading) Since(earlier CounterReading) TaskCounts {
	added := TaskCounts{r.Totals.Ended - earlier.Totals.Ended, r.Totals.Failed - earlier.Totals.Failed}
	if r.CountersID != earlier.CountersID || min(added.Ended, added.Failed) < 0 {
		return TaskCounts{}
	}
	return added
}

// RefreshTasks is what a refresh knows about the tasks of its group.
type RefreshTasks struct {
	// Before counts tasks from before the new version, and During those by which it is judged.
	Before TaskCounts `cbor:"1,keyasint,omitempty"`
	During TaskCounts `cbor:"2,keyasint,omitempty"`
	// Last is the reading up to which they are counted. New and Old are how many instances could take tasks then.
	Last CounterReading `cbor:"3,keyasint,omitempty"`
	New  int32          `cbor:"4,keyasint,omitempty"`
	Old  int32          `cbor:"5,keyasint,omitempty"`
	// AloneTime is when the last old instance ceased to take tasks.
	AloneTime Time `cbor:"6,keyasint,omitempty" time:"since"`
}

// CountersID identifies the rule's counters by their source and queries; 0: it has none. l may be nil.
func (l *LoadRule) CountersID() uint64 {
	if l == nil || l.Failed == "" {
		return 0
	}
	return Metric{Source: l.CounterSource(), Query: l.Failed + "\n" + l.Ended}.Fingerprint()
}

// CounterSource returns the source that the counters ask: that of the metric, or the one source in which the formula has
// queries. It returns "" for a formula with none or several.
func (l *LoadRule) CounterSource() string {
	source := l.Metric.Source
	for _, in := range l.Metric.Inputs {
		switch {
		case in.Query == "":
		case source != "" && source != in.Source:
			return ""
		default:
			source = in.Source
		}
	}
	return source
}

func checkCounters(l *LoadRule) error {
	switch {
	case l.Failed != "" && l.CounterSource() == "":
		return FieldErrorf("failed", "needs a formula whose inputs have queries for exactly one source, which the counters ask")
	case l.Failed == l.Ended && l.Failed != "":
		return FieldErrorf("failed", "is the same query as ended, so every task would count as failed")
	case l.Failed == "" && l.Ended != "":
		return FieldErrorf("failed", "is required with ended: set both counters, or neither")
	case l.Failed != "" && l.Ended == "":
		return FieldErrorf("ended", "is required with failed: set both counters, or neither")
	}
	return first(checkLength("failed", l.Failed, 0, 4096), checkLength("ended", l.Ended, 0, 4096))
}
