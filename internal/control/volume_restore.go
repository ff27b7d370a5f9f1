package control

import (
	"cmp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/volumes/backups"
	"github.com/asctl/as/internal/volumes/moves"
)

// RestoreVolumesRequest asks to restore Volume, or with All the missing ones.
type RestoreVolumesRequest struct {
	VolumeRequest
	backups.Restorer
	All   bool
	Group string // limits All
	To    string // NAMESPACE/VOLUME
}

// Validate needs neither the catalog nor the listings.
func (req RestoreVolumesRequest) Validate() error {
	namespace, volume := req.Target()
	isWhole := namespace != "" && volume != ""
	switch {
	case req.All == (req.Volume != ""):
		return autoscaling.FieldErrorf("volume", "give either a volume or all")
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
}

// RestoreVolumes begins a move from backups for each set of volumes that must be on one host.
func (o Operations) RestoreVolumes(tx *fsm.Tx, req RestoreVolumesRequest) ([]VolumeRestores, error) {
	if err := cmp.Or(CheckBackupLevel(tx.Reader), req.Validate()); err != nil {
		return nil, err
	}
	if req.All {
		return req.restoreMissing(tx)
	}
	namespace, volume := req.Target()
	named, err := req.Named(tx.Reader, namespace, volume, req.Catalog.KeyOf(tx.Reader, req.Namespace, req.Volume))
	if err != nil {
		return nil, err
	}
	return req.begin(tx, named[0].Group, named...)
}

func (req RestoreVolumesRequest) restoreMissing(tx *fsm.Tx) (all []VolumeRestores, _ error) {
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
		begun, err := req.begin(tx, g)
		if err != nil {
			return nil, err
		}
		all = append(all, begun...)
	}
	return all, nil
}

// begin begins the restores together with those of the group's missing volumes, if that makes any.
func (req RestoreVolumesRequest) begin(
	tx *fsm.Tx, g *autoscaling.Group, named ...backups.Restore,
) ([]VolumeRestores, error) {
	hosts, err := req.Hosts(tx.Reader)
	if err != nil {
		return nil, err
	}
	restores, err := req.WithMissing(tx.Reader, g, named...)
	if err != nil || len(restores) == 0 {
		return nil, err
	}
	m, err := req.Propose(tx, restores, hosts)
	if err != nil {
		return nil, err
	}
	if err := checkRestore(tx.Reader, m, g.Namespace); err != nil {
		return nil, err
	}
	a := m.Begin(tx, newManualRequest(req.Caller, "").trigger, req.name())
	return []VolumeRestores{{Activity: a.ID, Host: m.Target, Restores: restores}}, nil
}

func checkRestore(r fsm.Reader, m *moves.Move, namespace string) error {
	groups := m.Groups(r)
	isForeign := func(g *autoscaling.Group) bool { return g.Namespace != namespace }
	if len(groups) == 0 || slices.ContainsFunc(groups, isForeign) {
		return autoscaling.Errorf(autoscaling.InUse,
			"volume %s must be followed by groups of namespace %s, and by no others", m.Homes[0].Name, namespace)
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
		if lifecycle.IsStaying(i) && !lifecycle.AwaitsMachine(i) && !i.HostLost {
			return true
		}
	}
	return false
}
