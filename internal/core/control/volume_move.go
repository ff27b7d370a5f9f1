package control

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// VolumeRequest is about a volume of a namespace's groups.
type VolumeRequest struct {
	Caller
	Namespace string
	Volume    string
	Host      string // HOST or PROVIDER/HOST; may be empty
}

// Means reports whether the request names the host, or none.
func (req VolumeRequest) Means(h *autoscaling.Host) bool {
	return slices.Contains([]string{"", h.ID, h.Provider + "/" + h.ID}, req.Host)
}

// Hosts returns those that the request means.
func (req VolumeRequest) Hosts(r fsm.Reader) (hosts []*autoscaling.Host, _ error) {
	for h := range r.Hosts("") {
		if req.Means(h) {
			hosts = append(hosts, h)
		}
	}
	if len(hosts) == 0 && req.Host != "" {
		return nil, autoscaling.Errorf(autoscaling.NotFound, "host %q does not exist: see `asctl host list`", req.Host)
	}
	return hosts, nil
}

func (req VolumeRequest) isInNamespace(g *autoscaling.Group) bool {
	return g.Namespace == req.Namespace
}

// MoveVolume begins to move a volume, with all that must be on one host with it.
func (o Operations) MoveVolume(tx *fsm.Tx, req VolumeRequest) (*autoscaling.Activity, error) {
	home, target, err := req.homeAndTarget(tx.Reader)
	if err != nil {
		return nil, err
	}
	m := moves.Propose(tx.Reader, home, target)
	if len(slices.DeleteFunc(m.Groups(tx.Reader), req.isInNamespace)) > 0 {
		return nil, autoscaling.Errorf(autoscaling.InUse,
			"a group of another namespace would have to move with volume %s", req.Volume)
	}
	if err := checkMove(tx.Reader, m, target); err != nil {
		return nil, err
	}
	return m.Begin(tx, newManualRequest(req.Caller, "").trigger, req.name()), nil
}

// homeAndTarget does not tell a volume of another namespace from one that does not exist.
func (req VolumeRequest) homeAndTarget(r fsm.Reader) (home *autoscaling.VolumeHome, target *autoscaling.Host, _ error) {
	hosts, err := req.Hosts(r)
	if err != nil {
		return nil, nil, err
	}
	for _, h := range hosts {
		found := r.VolumeHome(h.Provider, req.Volume)
		if found == nil || !slices.ContainsFunc(moves.Followers(r, found), req.isInNamespace) {
			continue
		}
		if home != nil {
			return nil, nil, autoscaling.FieldErrorf("host", "several providers have such a host: give PROVIDER/HOST")
		}
		home = found
		target = h
	}
	if home == nil {
		return nil, nil, autoscaling.Errorf(autoscaling.NotFound, "no group of namespace %s follows a volume %s on the "+
			"provider of host %s: see `asctl volume list`. Only the volumes of exclusive groups and those in "+
			"`sharedVolumes` can move", req.Namespace, req.Volume, req.Host)
	}
	return home, target, nil
}

func checkMove(r fsm.Reader, m *moves.Move, target *autoscaling.Host) error {
	for _, home := range m.Homes {
		if err := checkNotMoving(r, home.Provider, home.Name); err != nil {
			return err
		}
		if !admission.VolumeState(r, home).HasData() {
			return autoscaling.Errorf(autoscaling.WrongState,
				"the host of volume %s is not settled yet: see `asctl explain group`", home.Name)
		}
	}
	switch {
	case m.Source == m.Target:
		return autoscaling.Errorf(autoscaling.NoChange, "volume %s is on host %s already", m.Homes[0].Name, m.Source)
	case target.IsBought():
		return autoscaling.Errorf(autoscaling.WrongState,
			"host %s is rented, and would take the volume with it: choose one of your own hosts", m.Target)
	}
	if why := m.Obstacle(r); why != "" {
		return autoscaling.Refusal(autoscaling.WrongState, why)
	}
	for _, g := range m.Groups(r) {
		if err := cmp.Or(checkIdleForMove(r, g), checkRestartable(r, g)); err != nil {
			return err
		}
	}
	return nil
}

func checkNotMoving(r fsm.Reader, provider, volume string) error {
	m := moves.Of(r, provider, volume)
	if m == nil {
		return nil
	}
	return autoscaling.Errorf(autoscaling.ActivityRunning,
		"volume %s is being moved to host %s: wait, or run `asctl volume cancel-move %[1]s`", volume, m.Target)
}

func checkIdleForMove(r fsm.Reader, g *autoscaling.Group) error {
	switch jobs := unfinishedJobs(r, g); {
	case g.State == autoscaling.GroupDeleting:
		return autoscaling.Refusal(autoscaling.GroupIsDeleting, note.GroupDeleting(g.ID))
	case g.Refresh.Runs():
		return autoscaling.Errorf(autoscaling.ActivityRunning, "a refresh of group %s runs: wait, or cancel it", g.ID)
	case len(jobs) > 0:
		return autoscaling.Errorf(autoscaling.InUse, "job %s of group %s runs: wait, or cancel it", jobs[0].ID, g.ID)
	}
	return nil
}

// checkRestartable refuses a group with an instance that must not stop, or would get no successor.
func checkRestartable(r fsm.Reader, g *autoscaling.Group) error {
	if id, why := admission.ObstacleToRestart(r, g); why != "" {
		return autoscaling.Errorf(autoscaling.WrongState,
			"the move has to replace instance %s of group %s, and %s", id, g.ID, why)
	}
	return nil
}

// CancelVolumeMove ends a move, and returns its first activity.
func (o Operations) CancelVolumeMove(tx *fsm.Tx, req VolumeRequest) (*autoscaling.Activity, error) {
	for _, m := range moves.All(tx.Reader) {
		a := tx.Activity(m.ID())
		if a == nil || a.Namespace != req.Namespace || !m.HasHome(req.Volume) {
			continue
		}
		isTooLate := m.IsCopied() && !m.IsStuck()
		if isTooLate && m.IsRestore() {
			return nil, autoscaling.Errorf(autoscaling.WrongState,
				"the restore of volume %s is in its last step on host %s: %s", req.Volume, m.Target, a.Message)
		}
		if isTooLate {
			return nil, autoscaling.Errorf(autoscaling.WrongState,
				"volume %s is copied, and its move ends as soon as host %s or %s responds", req.Volume, m.Target, m.Source)
		}
		m.Cancel(tx, req.name())
		return tx.Activity(m.ID()), nil
	}
	return nil, autoscaling.Errorf(autoscaling.WrongState,
		"no volume %s of namespace %s is being moved", req.Volume, req.Namespace)
}

// refuseDuringMove refuses what would take a group away from its move.
func refuseDuringMove(r fsm.Reader, g *autoscaling.Group) *refusal {
	for a := range r.RunningActivities(g.UID) {
		if a.AwaitsMove() {
			return refuse(autoscaling.InUse, note.MoveKeepsGroup(g.ID))
		}
	}
	return nil
}
