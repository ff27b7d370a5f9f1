package backups

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// clockTolerance is how far the clock of another leader or cluster may be ahead.
const clockTolerance = 10 * time.Minute

// Catalog has snapshots of the repository, the oldest first.
type Catalog []Snapshot

func (c Catalog) where(holds func(Snapshot) bool) (found Catalog) {
	for _, s := range c {
		if holds(s) {
			found = append(found, s)
		}
	}
	return found
}

// Filed returns a listing as this cluster takes it. A snapshot with a date in the future counts as the oldest, or it
// would hide all that follow it.
func (c Catalog) Filed(r fsm.Reader, now autoscaling.Time) Catalog {
	filed := slices.Concat(c.where(func(s Snapshot) bool { return s.Time > now.Add(clockTolerance) }), c.until(now.Add(clockTolerance)))
	type owner struct{ cluster, namespace string }
	type ownedVolume struct {
		cluster string
		name    autoscaling.BackupKey
	}
	deleted := map[owner]autoscaling.Time{}
	newest := map[ownedVolume]Snapshot{}
	for _, s := range filed.Backups() {
		newest[ownedVolume{s.Cluster, s.nameKey()}] = s
		if own := r.Cluster(); own == nil || s.Cluster != string(own.ID) { // only the state knows whether its deletion was undone
			deleted[owner{s.Cluster, s.Key.Namespace}] = s.since
		}
	}
	for n, s := range filed {
		if s.Key == StateKey {
			continue
		}
		namespace := s.Key.Namespace
		filed[n].Left = s.hasLeft(newest[ownedVolume{s.Cluster, NameKey(namespace, s.Below)}])
		filed[n].isDisowned = s.Time <= deleted[owner{s.Cluster, namespace}]
		filed[n].Former = filed[n].isDisowned || s.Time <= deleteTime(r, namespace)
	}
	return filed
}

// hasLeft reports whether a later backup of the volume around this one was made without it.
func (s Snapshot) hasLeft(outer Snapshot) bool {
	mayHaveOtherID := !s.hasID && len(outer.contains) > 0
	return outer.hasID && outer.Time > s.Time && !outer.holds(s) && !mayHaveOtherID
}

// holds reports whether the other backup's volume is known to have lain in this one's when that was saved.
func (s Snapshot) holds(inner Snapshot) bool {
	return s.hasID && slices.Contains(s.contains, IDOf(inner.Key))
}

func (c Catalog) until(at autoscaling.Time) Catalog {
	return c.where(func(s Snapshot) bool { return s.Time <= at })
}

// Current omits the backups from before the deletion of their namespace.
func (c Catalog) Current() Catalog { return c.where(func(s Snapshot) bool { return !s.Former }) }

// among returns the backups of the records.
func (c Catalog) among(records []autoscaling.BackupRecord) Catalog {
	return c.where(func(s Snapshot) bool {
		return s.Good && slices.ContainsFunc(records, func(b autoscaling.BackupRecord) bool { return b.Key == s.Key })
	})
}

// newestOfEach returns one snapshot for each key.
func (c Catalog) newestOfEach() Catalog {
	newest := map[autoscaling.BackupKey]string{}
	for _, s := range c {
		newest[s.Key] = s.ID
	}
	return c.where(func(s Snapshot) bool { return newest[s.Key] == s.ID })
}

// Backups returns the good snapshots.
func (c Catalog) Backups() Catalog { return c.where(func(s Snapshot) bool { return s.Good }) }

// In returns the backups of a namespace's volumes.
func (c Catalog) In(namespace string) Catalog {
	return c.where(func(s Snapshot) bool { return s.Good && s.Key.Namespace == namespace })
}

// Of returns the backups of a key.
func (c Catalog) Of(key autoscaling.BackupKey) Catalog {
	return c.where(func(s Snapshot) bool { return s.Good && s.Key == key })
}

// By returns the snapshots that a cluster has written.
func (c Catalog) By(cluster string) Catalog {
	return c.where(func(s Snapshot) bool { return s.Cluster == cluster })
}

// Newest returns the zero value if there is none.
func (c Catalog) Newest() Snapshot {
	if len(c) == 0 {
		return Snapshot{}
	}
	return c[len(c)-1]
}

// Parent returns the id of the backup from which the next one may take unchanged files, or "". A live copy is no parent
// of a cold one: a file may have changed after it was read, and still have that timestamp.
func (c Catalog) Parent(next Snapshot) string {
	isAlike := func(s Snapshot) bool { return s.Method == next.Method && s.Volume == next.Volume }
	return c.Of(next.Key).By(next.Cluster).where(isAlike).Newest().ID
}

// Choice says which backup a restore takes. The zero value takes the newest.
type Choice struct {
	NotAfter autoscaling.Time
	Cluster  string
}

// Choose returns one of a volume's backups, or why there is none. Between clusters, a person chooses.
func (c Catalog) Choose(volume fmt.Stringer, choice Choice) (Snapshot, error) {
	all := c.Backups()
	if len(all) == 0 {
		return Snapshot{}, autoscaling.Errorf(autoscaling.NotFound, "the repository has no backup of %s", volume)
	}
	candidates := all
	if choice.Cluster != "" {
		candidates = candidates.By(choice.Cluster)
	}
	if choice.NotAfter != 0 {
		candidates = candidates.until(choice.NotAfter)
	}
	switch newest := candidates.Newest(); {
	case len(candidates) == 0:
		return Snapshot{}, autoscaling.Errorf(autoscaling.NotFound, "the repository has no such backup of %s, "+
			"only those of cluster %s", volume, all.summaries().DescribeClusters())
	case len(candidates.By(newest.Cluster)) == len(candidates):
		return newest, nil
	default:
		return Snapshot{}, autoscaling.Errorf(autoscaling.WrongState, "several clusters have a backup of %s: %s; "+
			"choose one with --from-cluster", volume, candidates.summaries().DescribeClusters())
	}
}
