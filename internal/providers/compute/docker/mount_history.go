package docker

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
)

// mountRecords are those of a host, the latest first; see sorted.
type mountRecords []mountRecord

// sorted orders the records by time, apart from two kinds that prove less. A container that has not started has written
// nothing. A named volume without a use is from an earlier release, which returned to a kept one without a record.
func (records mountRecords) sorted() mountRecords {
	isUndated := func(r mountRecord) bool { return !r.use && !isUnnamed(r.volume) }
	return slices.SortedFunc(slices.Values(records), func(a, b mountRecord) int {
		return cmp.Or(
			rank(a.unstarted)-rank(b.unstarted),
			rank(isUndated(a))-rank(isUndated(b)),
			b.time.Compare(a.time),
			rank(!a.use)-rank(!b.use),
			cmp.Compare(a.volume, b.volume),
			cmp.Compare(a.path, b.path),
		)
	})
}

// latest returns the first record that matches, or nil.
func (records mountRecords) latest(matches func(mountRecord) bool) *mountRecord {
	if n := slices.IndexFunc(records, matches); n >= 0 {
		return &records[n]
	}
	return nil
}

func (records mountRecords) filter(matches func(mountRecord) bool) (matching mountRecords) {
	for _, r := range records {
		if matches(r) {
			matching = append(matching, r)
		}
	}
	return matching
}

func (records mountRecords) of(volume string) mountRecords {
	return records.filter(func(r mountRecord) bool { return r.volume == volume })
}

// startedAt returns the mounts that containers of the group have run with at a path. Its own cluster comes first.
func (records mountRecords) startedAt(by writer, target string) mountRecords {
	started := records.filter(func(r mountRecord) bool { return r.path == target && by.has(r) && !r.unstarted })
	slices.SortStableFunc(started, func(a, b mountRecord) int { return rank(a.ended) - rank(b.ended) })
	return started
}

// lastAt returns the volume that a group gets at a path without naming it, or nil. That is the last one that it has run
// with. If there is none, or it is gone or taken, a container that has not started counts.
func (records mountRecords) lastAt(by writer, target string) *mountRecord {
	started := records.startedAt(by, target)
	if len(started) > 0 && records.isLeftTo(by, started[0].volume) {
		return &started[0]
	}
	return records.latest(func(r mountRecord) bool {
		wasCreatedHere := r.path == target && by.has(r) && !r.time.IsZero() // see copyMountRecords
		return wasCreatedHere && len(started.of(r.volume)) == 0 && records.isLeftTo(by, r.volume)
	})
}

// isLeftTo reports whether a recorded volume exists, and no other group took it. Naming a kept volume does not take
// it from the group for which it is kept.
func (records mountRecords) isLeftTo(by writer, volume string) bool {
	if volume == "" {
		return false
	}
	last := records.of(volume)[0]
	if by.has(last) {
		return true
	}
	place := records.placeOfKept(volume)
	if place == nil || place.below != "" {
		return false
	}
	hasOtherHeir := place.ended && last.cluster != by.cluster && !last.ended
	return by.has(*place) && !hasOtherHeir
}

// held returns the records that lastAt returns for the groups of a cluster; "": of any.
func (records mountRecords) held(cluster string) mountRecords {
	return records.filter(func(r mountRecord) bool {
		last := records.lastAt(writer{cluster, r.group}, r.path)
		return last != nil && *last == r
	})
}

// placeOfKept returns where a kept volume belongs, or nil for any other volume. One that was created in another volume
// follows when a different one is mounted above it.
func (records mountRecords) placeOfKept(volume string) *mountRecord {
	if !isUnnamed(volume) {
		return nil
	}
	own := records.of(volume)
	place := own.latest(func(r mountRecord) bool { return !r.use })
	if place == nil {
		return nil
	}
	wasInside := place.below != "" || place.left
	last := own.latest(func(r mountRecord) bool { return r.use && r.path == place.path })
	if wasInside && last != nil && last.below != "" {
		place.below = last.below
		place.within = last.within
	}
	return place
}

// keptPlaces returns where each kept volume belongs, with those of the writer first.
func (records mountRecords) keptPlaces(by writer) (places mountRecords) {
	seen := map[string]bool{}
	for _, r := range slices.Concat(records.filter(by.has), records) {
		if seen[r.volume] {
			continue
		}
		seen[r.volume] = true
		if place := records.placeOfKept(r.volume); place != nil {
			places = append(places, *place)
		}
	}
	return places
}

// kept returns nil unless the volume is a kept one.
func (records mountRecords) kept(volume string) *providers.KeptVolume {
	r := records.placeOfKept(volume)
	if r == nil {
		return nil
	}
	return &providers.KeptVolume{Name: r.volume, Group: r.group, Path: r.path, Below: r.below, Within: r.within}
}

// isCurrent reports whether another use of the mount would change nothing: it is the latest of its volume and path.
func (records mountRecords) isCurrent(m mountRecord) bool {
	known := records.latest(func(r mountRecord) bool { return r.use && r.isSameMount(m) })
	if known == nil || known.below != m.below {
		return false
	}
	return !slices.ContainsFunc(records, func(r mountRecord) bool {
		isAtPath := m.has(r) && r.path == m.path
		competes := isAtPath || r.volume == m.volume
		return competes && !r.unstarted && r.time.After(known.time)
	})
}

// after returns the time, or one after all records if that is later. A host's clock may have been set back.
func (records mountRecords) after(t time.Time) time.Time {
	for _, r := range records {
		if !r.time.Before(t) {
			t = r.time.Add(time.Nanosecond)
		}
	}
	return t
}
