package control

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// RestoreVolumesRequest asks to restore Volume, or with All the missing ones.
type RestoreVolumesRequest struct {
	VolumeRequest
	backups.Restorer
	More []string // further volumes
	// IsAdmin is set for an admin of the cluster, who also gets the backups from before a namespace's deletion.
	IsAdmin bool
	All     bool
	Group   string // limits All
	To      string // NAMESPACE/VOLUME
}

// Validate needs neither the catalog nor the listings.
func (req RestoreVolumesRequest) Validate() error {
	namespace, volume := req.Target()
	isWhole := namespace != "" && volume != ""
	switch {
	case req.All == (req.Volume != ""):
		return autoscaling.FieldErrorf("volume", "give either a volume or all")
	case len(req.More) > 0 && req.All, len(req.More) > 0 && req.To != "":
		return autoscaling.FieldErrorf("more_volumes", "is not possible with all or to")
	case slices.Contains(req.More, ""):
		return autoscaling.FieldErrorf("more_volumes", "has an empty name")
	case req.Group != "" && !req.All:
		return autoscaling.FieldErrorf("group", "needs all")
	case req.To != "" && req.All:
		return autoscaling.FieldErrorf("to", "needs a volume")
	case req.To != "" && !isWhole:
		return autoscaling.FieldErrorf("to", "is %q, and must be NAMESPACE/VOLUME", req.To)
	}
	return nil
}

// Target returns the volume that is filled.
func (req RestoreVolumesRequest) Target() (namespace, volume string) {
	namespace, volume, _ = strings.Cut(cmp.Or(req.To, req.Namespace+"/"+req.Volume), "/")
	return namespace, volume
}

// VolumeRestores are restores that one activity carries out. There are none if an earlier request has begun it.
type VolumeRestores struct {
	Activity autoscaling.ActivityID
	Host     string
	Restores []backups.Restore
	Warnings []string
}

// RestoreVolumes begins a move from backups for each set of volumes that must be on one host.
func (o Operations) RestoreVolumes(tx *fsm.Tx, req RestoreVolumesRequest) ([]VolumeRestores, error) {
	if err := req.Validate(); err != nil {
		return nil, err
	}
	req.Catalog = req.Catalog.Filed(tx.Reader, tx.Now())
	if !req.IsAdmin {
		req.Catalog = req.Catalog.Current()
	}
	if req.All {
		return o.restoreMissing(tx, req)
	}
	return o.restoreNamed(tx, req)
}

func (o Operations) restoreNamed(tx *fsm.Tx, req RestoreVolumesRequest) (all []VolumeRestores, _ error) {
	var named []backups.Restore
	for _, name := range slices.Concat([]string{req.Volume}, req.More) {
		one := req
		one.Volume = name
		restores, err := req.Named(tx.Reader, backups.NameKey(one.Target()), backups.NameKey(req.Namespace, name))
		if err != nil {
			return nil, err
		}
		named = append(named, restores...)
	}
	for len(named) > 0 { // ends, because each round takes the first one
		restores, left, err := req.Together(tx.Reader, named[0].Group, named)
		if err != nil {
			return nil, err
		}
		begun, err := o.beginRestores(tx, req, restores)
		if err != nil {
			return nil, err
		}
		all = append(all, begun...)
		named = left
	}
	return all, nil
}

func (o Operations) restoreMissing(tx *fsm.Tx, req RestoreVolumesRequest) (all []VolumeRestores, _ error) {
	isMeant := func(g *autoscaling.Group) bool { return req.isInNamespace(g) && cmp.Or(req.Group, g.ID) == g.ID }
	groups := slices.Collect(tx.Groups(req.Namespace))
	if !slices.ContainsFunc(groups, isMeant) {
		return nil, autoscaling.Errorf(autoscaling.NotFound,
			"namespace %s has no group to restore volumes for: run `asctl apply --restore`", req.Namespace)
	}
	for _, m := range moves.All(tx.Reader) {
		if m.IsRestore() && tx.Activity(m.ID()) != nil && slices.ContainsFunc(m.Groups(tx.Reader), isMeant) {
			all = append(all, VolumeRestores{Activity: m.ID(), Host: m.Target})
		}
	}
	for _, g := range groups {
		if !isMeant(g) || !g.FollowsVolumes() {
			continue
		}
		restores, _, err := req.Together(tx.Reader, g, nil)
		if err != nil {
			return nil, err
		}
		begun, err := o.beginRestores(tx, req, restores)
		if err != nil {
			return nil, err
		}
		all = append(all, begun...)
	}
	return all, nil
}

// beginRestores begins one move for the restores, if there are any.
func (o Operations) beginRestores(tx *fsm.Tx, req RestoreVolumesRequest, restores []backups.Restore) ([]VolumeRestores, error) {
	hosts, err := req.Hosts(tx.Reader)
	if err != nil || len(restores) == 0 {
		return nil, err
	}
	for _, restore := range restores {
		if err := req.refuseEmptied(restore); err != nil {
			return nil, err
		}
		if !restore.RunsStoredCommand() {
			continue
		}
		if err := o.Ownership.CheckJob(tx, restore.Group, restore.Provider); err != nil {
			return nil, err
		}
	}
	m, err := req.Propose(tx, restores, hosts)
	if err != nil {
		return nil, err
	}
	if err := checkRestore(tx.Reader, m, restores[0].Group.Namespace); err != nil {
		return nil, err
	}
	warnings := append(req.Warnings(restores), backups.HostnameWarnings(tx.Reader, restores, m.Sources)...)
	a := m.Begin(tx, newManualRequest(req.Caller, "").trigger, req.name())
	return []VolumeRestores{{Activity: a.ID, Host: m.Target, Restores: restores, Warnings: warnings}}, nil
}

func checkRestore(r fsm.Reader, m *moves.Move, namespace string) error {
	groups := m.Groups(r)
	isForeign := func(g *autoscaling.Group) bool { return g.Namespace != namespace }
	if len(groups) == 0 || slices.ContainsFunc(groups, isForeign) {
		return autoscaling.Errorf(autoscaling.InUse,
			"volume %s can be restored only if an exclusive group of namespace %s mounts it, or groups there share it, "+
				"and no other namespace uses it; asctl volume list shows its users", m.Homes[0].Name, namespace)
	}
	for _, g := range groups {
		if refused := refuseDuringMove(r, g); refused != nil {
			return autoscaling.Errorf(autoscaling.ActivityRunning,
				"a volume of group %s is being moved or restored: wait, or run `asctl volume cancel-move`", g.ID)
		}
		if !hasMachine(r, g) { // a deploy or a job may be waiting for this very restore
			continue
		}
		if err := cmp.Or(checkIdleForMove(r, g), checkRestartable(r, g)); err != nil {
			return err
		}
	}
	return nil
}

func hasMachine(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.InstancesAndJobs(g.UID) {
		if assess.IsStaying(i) && !assess.AwaitsMachine(i) && !i.HostLost {
			return true
		}
	}
	return false
}

// ReclaimBackupsRequest names volumes by their ids.
type ReclaimBackupsRequest struct {
	Namespace string
	IDs       []string
	IsAdmin   bool // of the cluster
}

// ReclaimBackups makes groups wait for the restore of released or deleted volumes again.
func (o Operations) ReclaimBackups(tx *fsm.Tx, req ReclaimBackupsRequest) (none struct{}, _ error) {
	return none, backups.Reclaim(tx, req.Namespace, req.IDs, req.IsAdmin)
}

// TryBackup asks for trials of a volume and the kept ones in it, and returns their names.
func (o Operations) TryBackup(tx *fsm.Tx, req VolumeRequest) ([]string, error) {
	return backups.RequestTrials(tx, req.Namespace, req.Volume)
}
