package scheduler

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// recordMeasuresMemory lets placement know whether it is worth waiting for a group's first need.
func (o *observer) recordMeasuresMemory(ctx context.Context) {
	_, measures := o.compute.(providers.MemoryReporter)
	if o.t.State.View().MeasuresMemory(o.provider) != measures {
		_ = o.t.record(ctx, func(tx *fsm.Tx) { reports.RecordMeasuresMemory(tx, o.provider, measures) }) // the next round retries
	}
}

// jobAftermath is how long after a job's end a reading of its instance may still have the job in it.
const jobAftermath = 10 * time.Second

// memoryHistories has what the term has measured of the groups without a memory limit.
type memoryHistories map[historyKey]autoscaling.MemoryHistory

type historyKey struct {
	group    autoscaling.UID
	provider string
}

// follow adds a provider's reading, and returns the facts for the needs that change. It follows all groups that have or
// await a need, whatever the pace of their metrics: the next launch may depend on a rise.
func (all memoryHistories) follow(
	v fsm.View, usages *usageReading, progress func(autoscaling.UID) autoscaling.Progress, now autoscaling.Time,
) (facts []plan.Fact) {
	if !v.MeasuresMemory(usages.provider) {
		return nil
	}
	ceiling := largestHostMiB(v, usages.provider)
	for g := range v.LiveGroups() {
		version := unlimitedVersion(v, g, usages.provider)
		if version == nil {
			continue
		}
		reading := autoscaling.MemoryReading{Time: now, Provider: usages.provider, Digest: version.Digest, CeilingMiB: ceiling}
		var isMeasured bool
		reading.Bytes, isMeasured = readMemory(v, g, usages, now)
		key := historyKey{g.UID, usages.provider}
		if all[key] == nil {
			all[key] = autoscaling.MemoryHistory{}
		}
		var stored []autoscaling.MemoryNeed
		if admission.MeasuredNeed(g, version) != nil {
			stored = g.MemoryNeeds()
		}
		needs := all[key].Next(stored, reading)
		if !slices.Equal(needs, stored) {
			facts = append(facts, func(tx *fsm.Tx) { reports.ReportMemoryNeeds(tx, g, needs) })
		}
		if isMeasured && len(needs) > 0 && !hasNoWork(progress(g.UID)) {
			facts = append(facts, func(tx *fsm.Tx) { reports.ReportGrowthMeasured(tx, g) })
		}
	}
	return facts
}

// hasNoWork reports whether the backlog that asked for growth has passed, so that a reading may be of an idle worker.
func hasNoWork(p autoscaling.Progress) bool { return p.KnownSince != autoscaling.Never && p.Load == 0 }

// forget drops the histories of groups that are gone, or have got a limit or another provider.
func (all memoryHistories) forget(v fsm.View) {
	maps.DeleteFunc(all, func(key historyKey, _ autoscaling.MemoryHistory) bool {
		return unlimitedVersion(v, v.Group(key.group), key.provider) == nil
	})
}

// unlimitedVersion returns the version that the group launches, if that is of the provider and has no memory limit.
func unlimitedVersion(v fsm.View, g *autoscaling.Group, provider string) *autoscaling.ConfigurationVersion {
	if g == nil {
		return nil
	}
	version := assess.ConfigurationOf(v.Reader, g)
	if version == nil || version.Template.Provider != provider || version.Template.MemoryMiB > 0 {
		return nil
	}
	return version
}

// readMemory returns the highest use of the group's instances by the digests of their versions. It counts instances in any
// state, since a program may use the most while it starts, but none in which a job or a person's command takes memory.
// isMeasured reports that the reading completes the measurement that the group's first growth awaits.
func readMemory(v fsm.View, g *autoscaling.Group, usages *usageReading, now autoscaling.Time) (bytes map[string]int64, isMeasured bool) {
	bytes = map[string]int64{}
	withJobs := instancesWithJobs(v, g.UID, now)
	for i := range v.Instances(g.UID) {
		u := usages.instances[string(i.ID)]
		if u == nil || u.MemoryBytes == 0 || u.InSession || withJobs[i.ID] {
			continue
		}
		if own := v.ConfigurationVersion(i.Configuration, i.Version); own != nil {
			bytes[own.Digest] = max(bytes[own.Digest], u.MemoryBytes)
		}
		if g.MeasuringSince != 0 && !g.GrowthMeasured && !isMeasured {
			since := v.HostMemory(i.Provider, i.Host).Of(i.ID).Since
			isMeasured = since != 0 && now >= max(since, g.MeasuringSince).Add(autoscaling.MeasurementTime)
		}
	}
	return bytes, isMeasured
}

// instancesWithJobs returns the instances of the group in which a job runs, or has just run.
func instancesWithJobs(v fsm.View, group autoscaling.UID, now autoscaling.Time) map[autoscaling.InstanceID]bool {
	instances := map[autoscaling.InstanceID]bool{}
	for j := range v.Jobs(group) {
		instances[j.Job.Instance] = true
	}
	for j := range v.FinalJobs(group) {
		if now >= j.EndTime.Add(jobAftermath) {
			break
		}
		instances[j.Job.Instance] = true
	}
	return instances
}

// largestHostMiB returns the most memory that instances may take of one of the provider's hosts; 0 without a host.
func largestHostMiB(v fsm.View, provider string) (largest int64) {
	for h := range v.Hosts(provider) {
		mib := h.Allocatable().MemoryMiB
		if mib == 0 { // unlimited, or not yet known
			return math.MaxInt32
		}
		largest = max(largest, mib)
	}
	return largest
}
