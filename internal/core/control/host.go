package control

import (
	"maps"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HostName names a host of a compute provider.
type HostName struct{ Provider, ID string }

// HostRequest is a request about a host.
type HostRequest struct {
	Caller
	Name HostName
}

// FindHost looks a host up.
func FindHost(r fsm.Reader, name HostName) (*autoscaling.Host, error) {
	if h := r.Host(name.Provider, name.ID); h != nil {
		return h, nil
	}
	return nil, notFound(autoscaling.HostResource(name.Provider, name.ID))
}

// UpdateHostRequest has all that callers set of a host, changed or not.
type UpdateHostRequest struct {
	HostRequest
	Etag     string // "": any
	Settings autoscaling.HostSettings
}

// UpdateHost changes what callers set of a host. The instances that are there stay.
func (o Operations) UpdateHost(tx *fsm.Tx, req UpdateHostRequest) (*autoscaling.Host, error) {
	if err := autoscaling.ValidateHostSettings(&req.Settings); err != nil {
		return nil, err
	}
	return o.changeHost(tx, req.HostRequest, note.HostUpdated(req.name(), req.Name.ID), func(h *autoscaling.Host) error {
		if req.Etag != "" && req.Etag != h.Etag() {
			return hostRefusal(autoscaling.EtagMismatch, h, "host %s has changed: its etag is %q, not %q", h.ID, h.Etag(), req.Etag)
		}
		was := autoscaling.HostSettings{}
		if h.Settings != nil {
			was = *h.Settings
		}
		if !maps.Equal(was.Labels, req.Settings.Labels) || was.Reserved != req.Settings.Reserved || was.Overcommit != req.Settings.Overcommit {
			h.Settings = &req.Settings
		}
		return nil
	})
}

// CordonHost keeps new instances away from a host.
func (o Operations) CordonHost(tx *fsm.Tx, req HostRequest) (*autoscaling.Host, error) {
	return o.changeHost(tx, req, note.HostCordoned(req.name(), req.Name.ID), func(h *autoscaling.Host) error {
		h.Cordon()
		return nil
	})
}

// UncordonHost lets new instances be placed on a host again, and ends its drain.
func (o Operations) UncordonHost(tx *fsm.Tx, req HostRequest) (*autoscaling.Host, error) {
	return o.changeHost(tx, req, note.HostUncordoned(req.name(), req.Name.ID), func(h *autoscaling.Host) error {
		h.Uncordon(tx.Now())
		return nil
	})
}

// DrainHostRequest asks to replace the instances of a host on other hosts.
type DrainHostRequest struct {
	HostRequest
	Deadline autoscaling.Time // 0: none
	Force    bool
	Parallel int32 // 0: as many instances as their groups allow
	Reason   string
	// ForReboot says that the host comes back with its data.
	ForReboot bool
}

// DrainHost cordons a host. The passes over the groups then replace its instances.
func (o Operations) DrainHost(tx *fsm.Tx, req DrainHostRequest) (*autoscaling.Host, error) {
	return o.changeHost(tx, req.HostRequest, note.HostDrained(req.name(), req.Name.ID, req.Reason), func(h *autoscaling.Host) error {
		if err := checkRebootDrain(h, req); err != nil {
			return err
		}
		h.Cordon()
		drain := autoscaling.HostDrain{
			StartTime: tx.Now(), Deadline: req.Deadline, Force: req.Force, Reason: req.Reason, Parallel: req.Parallel,
			ForReboot: req.ForReboot,
		}
		if h.Drain != nil {
			drain.StartTime, drain.Remove = h.Drain.StartTime, h.Drain.Remove
			drain.Blocked = h.Drain.Blocked && drain.Deadline == h.Drain.Deadline && !drain.Force
		}
		if req.ForReboot && h.Drain != nil && !h.Drain.ForReboot {
			drain.StartTime = tx.Now() // the waits for tasks and jobs count from it
		}
		if h.Bought.Leaving && drain.Deadline == 0 {
			drain.Deadline = h.Drain.Deadline // by which a forced deletion ends
		}
		h.BeginDrain(drain)
		return nil
	})
}

// checkRebootDrain refuses a drain for a reboot together with anything that wants the host empty.
func checkRebootDrain(h *autoscaling.Host, req DrainHostRequest) error {
	switch {
	case !req.ForReboot:
		return nil
	case req.Force, req.Deadline != 0:
		return hostRefusal(autoscaling.InvalidArgument, h,
			"for_reboot cannot be combined with force or deadline: what cannot move stays on the host")
	case h.IsBeingRemoved(), h.Bought.Leaving:
		return hostRefusal(autoscaling.WrongState, h, "host %s is being removed, so nothing can stay there for a reboot", h.ID)
	}
	return nil
}

// CancelHostDrain stops replacing the instances of a host, which stays cordoned.
func (o Operations) CancelHostDrain(tx *fsm.Tx, req HostRequest) (*autoscaling.Host, error) {
	return o.changeHost(tx, req, note.HostDrainCancelled(req.name(), req.Name.ID), func(h *autoscaling.Host) error {
		if h.Drain == nil {
			return hostRefusal(autoscaling.WrongState, h, "host %s is not being drained", h.ID)
		}
		h.CancelDrain()
		return nil
	})
}

// ForgetHost deletes the record of a host that its provider no longer reports.
func (o Operations) ForgetHost(tx *fsm.Tx, req HostRequest) (*autoscaling.Host, error) {
	h, err := FindHost(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	taken, _ := tx.HostUse("", h.Provider, h.ID)
	switch {
	case h.IsBought():
		return nil, boughtHostRefusal(tx.Reader, h)
	case !h.Missing:
		return nil, hostRefusal(autoscaling.WrongState, h, "provider %s still reports host %s", h.Provider, h.ID)
	case taken.Instances > 0:
		return nil, hostRefusal(autoscaling.InUse, h, "host %s has %d instances", h.ID, taken.Instances)
	}
	tx.DeleteHost(h.Provider, h.ID)
	lifecycle.EmitHost(tx, h, note.HostForgotten(req.name(), h.ID))
	return h, nil
}

func hostRefusal(reason autoscaling.Reason, h *autoscaling.Host, format string, values ...any) error {
	err := autoscaling.Errorf(reason, format, values...)
	err.Resource = autoscaling.HostResource(h.Provider, h.ID)
	return err
}

// changeHost changes a copy of the host's record, with the message as event. A change that
// changes nothing is not recorded.
func (o Operations) changeHost(
	tx *fsm.Tx, req HostRequest, message note.Note, change func(*autoscaling.Host) error,
) (*autoscaling.Host, error) {
	was, err := FindHost(tx.Reader, req.Name)
	if err != nil {
		return nil, err
	}
	h := *was
	if err := change(&h); err != nil {
		return nil, err
	}
	if err := checkBoughtHost(tx.Reader, &h, was); err != nil {
		return nil, err
	}
	if h == *was {
		return was, nil
	}
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
	tx.Emit(o.withFields(assess.HostEvent(&h, message), was, &h))
	return &h, nil
}

// LoseHostRequest says that a host is lost.
type LoseHostRequest struct {
	HostRequest
	Fenced bool // none of its machines runs
}

// LoseHost lets the instances of a host that does not respond be replaced. It overrules whatever
// makes the service itself doubt that the host is lost.
func (o Operations) LoseHost(tx *fsm.Tx, req LoseHostRequest) (*autoscaling.Host, error) {
	message := note.HostSaidLost(req.name(), req.Name.ID)
	if req.Fenced {
		message = note.HostSaidFenced(req.name(), req.Name.ID)
	}
	return o.changeHost(tx, req.HostRequest, message, func(h *autoscaling.Host) error {
		if !h.Missing && !h.IsSilent() {
			return hostRefusal(autoscaling.WrongState, h, "host %s responds; drain it to move its instances", h.ID)
		}
		h.Lose(tx.Now())
		if req.Fenced {
			h.Fence(tx.Now())
		}
		return nil
	})
}
