package control

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// CreateHostRequest adds a host.
type CreateHostRequest struct {
	Caller
	// Host has the name, Zone, Settings and Added. The leader's login adds Store and Capacity.
	Host               autoscaling.Host
	Replace            bool
	AllowPublicAddress bool
}

// CheckNewHost returns why the host cannot be added, as far as the request shows: it also runs before the login.
func CheckNewHost(r fsm.Reader, req CreateHostRequest) error {
	h := &req.Host
	if err := autoscaling.ValidateAddedHost(h); err != nil {
		return err
	}
	if h.Added.HasPublicAddress() && !req.AllowPublicAddress {
		return autoscaling.FieldErrorf("address", "%s of host %s is public, and the ports that Docker publishes bypass ufw: "+
			"give its address in a private network, or accept this with --allow-public-address", h.Added.Address, h.ID)
	}
	if was := r.Host(h.Provider, h.ID); was != nil {
		if err := checkHostReplacement(r, was, req); err != nil {
			return err
		}
	}
	for other := range r.Hosts("") {
		taken, _ := r.HostUse("", other.Provider, other.ID)
		switch name := other.Provider + "/" + other.ID; {
		case other.Provider == h.Provider && other.ID == h.ID:
		case other.Missing && taken.Instances == 0:
		case other.IsAdded() && other.Added.Address == h.Added.Address:
			return hostRefusal(autoscaling.AlreadyExists, other, "%s is already the address of host %s", h.Added.Address, name)
		case h.Store != "" && other.Store == h.Store:
			return hostRefusal(autoscaling.AlreadyExists, other, "the engine at %s is already host %s; if the machine is a "+
				"clone of that host, remove its copied containers and the volume as-store", h.Added.SSHAddress, name)
		}
	}
	return nil
}

func checkHostReplacement(r fsm.Reader, was *autoscaling.Host, req CreateHostRequest) error {
	h := &req.Host
	taken, _ := r.HostUse("", was.Provider, was.ID)
	isOtherMachine := hasOtherEngine(was, h) && h.Added.SSHAddress != was.Added.SSHAddress
	changesZone := h.Zone != "" && h.Zone != was.Zone
	switch {
	case was.IsBought():
		return boughtHostRefusal(r, was)
	case !was.IsAdded() && !was.Missing:
		return hostRefusal(autoscaling.AlreadyExists, was, "host %s is in the nodes' files: choose another name", h.ID)
	case !req.Replace:
		return hostRefusal(autoscaling.AlreadyExists, was,
			"host %s exists: choose another name, or use --replace if it was installed anew", h.ID)
	case taken.Instances == 0:
		return nil
	case isOtherMachine && !was.IsSilent():
		return hostRefusal(autoscaling.InUse, was,
			"host %s still runs instances on another machine: drain it first, or choose another name", h.ID)
	case changesZone:
		return hostRefusal(autoscaling.InUse, was, "host %s keeps its zone while it has instances: drain it first", h.ID)
	}
	return nil
}

func hasOtherEngine(was, h *autoscaling.Host) bool {
	return was.Store != "" && h.Store != "" && was.Store != h.Store
}

// CreateHost records a host whose engine the leader has just reached.
func (o Operations) CreateHost(tx *fsm.Tx, req CreateHostRequest) (*autoscaling.Host, error) {
	if err := CheckNewHost(tx.Reader, req); err != nil {
		return nil, err
	}
	h, message := req.Host, note.HostAdded
	h.OpenSince = tx.Now()
	was := tx.Host(h.Provider, h.ID)
	if was != nil {
		h, message = replacedHost(was, &req.Host, tx.Now()), note.HostReplaced
	}
	h.UpdateTime = tx.Now()
	tx.PutHost(&h)
	lifecycle.EmitHost(tx, &h, message(req.name(), h.ID, h.Added.SSHAddress))
	if was != nil && hasOtherEngine(was, &h) && tx.Hold() == nil { // the end of a hold compares with the engine
		for _, i := range slices.AppendSeq(tx.JobsOnHost(h.Provider, h.ID), tx.InstancesOnHost(h.Provider, h.ID)) {
			lifecycle.EndMachine(tx, i.Group, i.ID, true, "")
		}
	}
	return &h, nil
}

// replacedHost returns the record of a host that responds, with what callers had set unless it is given.
func replacedHost(was, given *autoscaling.Host, now autoscaling.Time) autoscaling.Host {
	h, settings := *given, *given.Settings
	h.Zone, h.OpenSince, h.Added.Revision = cmp.Or(given.Zone, was.Zone), now, was.Added.Revision
	if was.IsSilent() || was.Store != given.Store {
		h.Added.Revision++
	}
	if !was.IsBeingRemoved() {
		h.Cordoned, h.Drain = was.Cordoned, was.Drain
	}
	if old := was.Settings; old != nil {
		settings.Reserved = cmp.Or(settings.Reserved, old.Reserved)
		settings.Overcommit = cmp.Or(settings.Overcommit, old.Overcommit)
		if len(settings.Labels) == 0 {
			settings.Labels = old.Labels
		}
	}
	h.Settings = &settings
	return h
}

// DeleteHost drains an added host. Its record is deleted once it is empty.
func (o Operations) DeleteHost(tx *fsm.Tx, req HostRequest) (*autoscaling.Host, error) {
	h, err := o.changeHost(tx, req, note.HostRemoving(req.name(), req.Name.ID), func(h *autoscaling.Host) error {
		switch taken, _ := tx.HostUse("", h.Provider, h.ID); {
		case h.IsBought():
			return boughtHostRefusal(tx.Reader, h)
		case !h.IsAdded():
			return hostRefusal(autoscaling.WrongState, h, "host %s comes from its provider's settings: drain it, "+
				"take it out of the nodes' files, and run `asctl host forget %s/%s`", h.ID, h.Provider, h.ID)
		case h.IsSilent() && !h.Fenced && taken.Instances > 0:
			return hostRefusal(autoscaling.WrongState, h, "host %s does not respond, and its instances may still run: "+
				"switch it off, and run `asctl host lost %s/%s --fenced` first", h.ID, h.Provider, h.ID)
		case h.IsBeingRemoved():
			return nil
		}
		drain := *cmp.Or(h.Drain, &autoscaling.HostDrain{StartTime: tx.Now(), Reason: "it is being removed"})
		drain.Remove = true
		drain.ForReboot = false
		h.BeginDrain(drain)
		return nil
	})
	if err != nil {
		return h, err
	}
	hasRules := o.HasPrivatePorts != nil && o.HasPrivatePorts(h.Provider) && !h.IsSilent()
	if !hasRules { // otherwise the leader removes them first
		lifecycle.FinishHostRemoval(tx, h.Provider, h.ID)
	}
	return h, nil
}

// SetSSHKeyRequest has the cluster's SSH key as it was read, and as it is to be.
type SetSSHKeyRequest struct{ Read, Key autoscaling.SSHKey }

// SetSSHKey stores the key, unless a concurrent request has stored another.
func (o Operations) SetSSHKey(tx *fsm.Tx, req SetSSHKeyRequest) (*autoscaling.Cluster, error) {
	c := *tx.Cluster()
	if was := cmp.Or(c.SSHKey, &autoscaling.SSHKey{}); was.Public == req.Read.Public && was.KeyID != req.Key.KeyID {
		c.SSHKey = &req.Key
		tx.PutCluster(&c)
	}
	return &c, nil
}
