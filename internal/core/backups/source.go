package backups

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// This file chooses the backup that `volume restore` reads: the newest one of one cluster, and none after --at. Several clusters
// may have saved a namespace, and one that only practised a recovery (a drill) looks like the real successor of a lost cluster.
// So a person then names one with --from-cluster, unless this cluster has saved the namespace and no other has since it began
// to. If the named cluster was lost before it saved a volume, volumes.ChooseCluster may fall back on its predecessor.
//
// A kept volume is one that the provider has created for a path that an image declares. It may lie inside an outer volume, whose
// files at that path it hides.

// choose returns the backup that a restore takes from the candidates, which are those of one volume. Whether a person has to
// name a cluster depends on the backups of the whole namespace (saved), and not only on the volume's (eligible).
func (p Restorer) choose(r fsm.Reader, candidates Catalog, volume fmt.Stringer) (Snapshot, error) {
	choice := p.Choice
	saved := p.Catalog.In(candidates.Newest().Key.Namespace)
	eligible := candidates
	if choice.Cluster == "" && choice.NotAfter != 0 { // a cluster that saved only after --at raises no question
		saved = saved.until(choice.NotAfter)
		eligible = eligible.until(choice.NotAfter)
	}
	if len(eligible) == 0 {
		return candidates.Choose(volume, choice) // for its error
	}
	// Former backups precede a deletion of the namespace. Only those on the same side of it as the volume's newest count.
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
	// A predecessor's backup of a kept volume is refused if the named cluster has since saved the outer volume without it.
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

// isLeftOut reports whether a restore skips the kept volume v, because --from-cluster leads to none of its backups (inner). That
// must not block the restore of the outer volume. If no host has v, the groups that need v go on waiting for its data.
func (p Restorer) isLeftOut(r fsm.Reader, inner Catalog, v Volume) bool {
	if p.Choice.Cluster == "" || len(inner.By(p.Choice.Cluster)) > 0 {
		return false
	}
	_, err := p.choose(r, inner, v)
	return err != nil
}

// beforeEmptied returns the last sound backup if the chosen one is nearly empty, so that a person can choose between the two. It
// returns nil otherwise, and whenever the caller has chosen with --at.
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
