package backups

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// This file chooses the backup that a restore reads. Several clusters may have saved a namespace, and the newest backup may come
// from a drill (a practice restore in another cluster). A kept volume may lie inside another volume.

// choose returns the backup that a restore takes from those of one volume.
func (p Restorer) choose(r fsm.Reader, candidates Catalog, volume fmt.Stringer) (Snapshot, error) {
	choice := p.Choice
	saved := p.Catalog.In(candidates.Newest().Key.Namespace)
	eligible := candidates
	if choice.Cluster == "" && choice.NotAfter != 0 { // a later drill is no alternative
		saved = saved.until(choice.NotAfter)
		eligible = eligible.until(choice.NotAfter)
	}
	if len(eligible) == 0 {
		return candidates.Choose(volume, choice)
	}
	saved = saved.where(func(s Snapshot) bool { return s.Former == eligible.Newest().Former })
	named := choice.Cluster
	if own := string(r.Cluster().ID); named == "" && saved.endsWithAllOf(own) {
		named = own
	}
	cluster, err := volumes.ChooseCluster(volume, eligible.summaries(), saved.summaries(), named)
	if err != nil {
		return Snapshot{}, err
	}
	choice.Cluster = cluster
	chosen, err := candidates.Choose(volume, choice)
	outer := saved.By(named).where(func(s Snapshot) bool { return s.Volume == chosen.Below }).Newest()
	if cluster != named && chosen.hasLeft(outer) {
		return Snapshot{}, autoscaling.Errorf(autoscaling.WrongState, "cluster %s has saved volume %s without %s, whose "+
			"backup would hide newer files; to take it anyway, give --from-cluster %s", named, outer.Volume, volume, cluster)
	}
	return chosen, err
}

// endsWithAllOf reports whether the cluster has backups, and no other one has saved since its first.
func (c Catalog) endsWithAllOf(cluster string) bool {
	first := slices.IndexFunc(c, func(s Snapshot) bool { return s.Cluster == cluster })
	return first >= 0 && len(c[first:].By(cluster)) == len(c[first:])
}

// isLeftOut reports whether the named cluster gives no backup for a kept volume. That must not block the restore of the
// volume around it. If it is missing, its groups go on waiting.
func (p Restorer) isLeftOut(r fsm.Reader, inner Catalog, v Volume) bool {
	if p.Choice.Cluster == "" || len(inner.By(p.Choice.Cluster)) > 0 {
		return false
	}
	_, err := p.choose(r, inner, v)
	return err != nil
}

// beforeEmptied returns the preceding backup if the chosen one is nearly empty. It returns nil otherwise, and whenever the caller
// has chosen by time.
func (p Restorer) beforeEmptied(candidates Catalog, chosen Snapshot) *volumes.Backup {
	if p.Choice.NotAfter != 0 {
		return nil
	}
	if p.Choice.Cluster != "" {
		candidates = candidates.By(chosen.Cluster)
	}
	before, isEmptied := candidates.until(chosen.Time).summaries().BeforeEmptied()
	if !isEmptied {
		return nil
	}
	return &before
}

func (c Catalog) summaries() (all volumes.Backups) {
	for _, s := range c {
		all = append(all, volumes.Backup{
			Cluster: s.Cluster, Time: s.Time, Method: s.Method, SizeBytes: s.SizeBytes, Shrank: s.Shrank,
		})
	}
	return all
}
