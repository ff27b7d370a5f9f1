package scheduler

import (
	"context"
	"maps"
	"math"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/reports"
)

// recordMeasuresMemory lets placement know whether it is worth waiting for a group's first need.
func (o *observer) recordMeasuresMemory(ctx context.Context) {
	reporter, ok := o.compute.(providers.MemoryReporter)
	measures := ok && reporter.ReportsMemory()
	if o.t.State.View().MeasuresMemory(o.provider) != measures {
		_ = o.t.record(ctx, func(tx *fsm.Tx) { reports.RecordMeasuresMemory(tx, o.provider, measures) }) // the next round retries
	}
}

// awaitsNeed reports whether the group has instances, and no need yet.
func awaitsNeed(v fsm.View, g *autoscaling.Group) bool {
	if g.MemoryNeed != nil || v.Counts(g.UID).Live == 0 {
		return false
	}
	_, isUnmeasured := lifecycle.MemoryNeedOf(v.Reader, g, lifecycle.ConfigurationOf(v.Reader, g))
	return isUnmeasured
}

// memoryHistories has what the term has measured of the groups without a memory limit.
type memoryHistories map[historyKey]autoscaling.MemoryHistory

type historyKey struct {
	group    autoscaling.UID
	provider string
}

// follow adds a provider's reading, and returns the facts for the needs that change.
func (all memoryHistories) follow(v fsm.View, usages *usageReading, groups []measuredGroup, now autoscaling.Time) (facts []plan.Fact) {
	if !v.MeasuresMemory(usages.provider) {
		return nil
	}
	ceiling := largestHostMiB(v, usages.provider)
	for _, measured := range groups {
		g := v.Group(measured.uid)
		version := unlimitedVersion(v, g, usages.provider)
		if version == nil {
			continue
		}
		reading := readMemory(v, g, version, usages)
		reading.Time = now
		reading.CeilingMiB = ceiling
		key := historyKey{g.UID, usages.provider}
		stored := lifecycle.MeasuredNeed(g, version)
		history, need := all[key].Next(stored, reading)
		all[key] = history
		if need != stored {
			facts = append(facts, func(tx *fsm.Tx) { reports.ReportMemoryNeed(tx, g, need) })
		}
	}
	return facts
}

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
	version := lifecycle.ConfigurationOf(v.Reader, g)
	if version == nil || version.Template.Provider != provider || version.Template.MemoryMiB > 0 {
		return nil
	}
	return version
}

// readMemory counts instances in any state, since a program may use the most while it starts.
func readMemory(
	v fsm.View, g *autoscaling.Group, version *autoscaling.ConfigurationVersion, usages *usageReading,
) autoscaling.MemoryReading {
	r := autoscaling.MemoryReading{Provider: usages.provider, Digest: version.Digest}
	for i := range v.Instances(g.UID) {
		u := usages.instances[string(i.ID)]
		if u == nil || u.MemoryBytes <= r.VersionBytes {
			continue
		}
		r.Bytes = max(r.Bytes, u.MemoryBytes)
		if own := v.ConfigurationVersion(i.Configuration, i.Version); own != nil && own.Digest == version.Digest {
			r.VersionBytes = u.MemoryBytes
		}
	}
	return r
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
