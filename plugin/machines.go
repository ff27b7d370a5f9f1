package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/proto/provider/v1"
)

// machines are the platform's machines with the ledger's decisions about them. Each method first writes what it is
// about to do, and then does it, so that the call after a crash finishes it.
type machines struct {
	platform Platform
	ledger   *ledger
	queue    queue
}

func (s *machines) ensure(
	ctx context.Context, fence *providerv1.Fence, spec *providerv1.MachineSpec,
) (*providerv1.Machine, error) {
	instance := spec.GetInstance()
	leave, err := s.queue.enter(ctx, instance)
	if err != nil {
		return nil, err
	}
	defer leave()
	r, err := s.decide(fence, instance, func(r *record) error {
		if r.Machine == "" {
			r.place(spec)
			r.Machine, r.CreateTime, r.Rest = "as-"+instance, time.Now().UTC(), Created
		}
		return r.checkAlive(instance)
	})
	if err != nil {
		return nil, err
	}
	m, err := s.find(ctx, r.Host, r.Machine)
	switch {
	case err != nil:
		return nil, err
	case m != nil:
		return r.describe(instance, m), nil
	case r.Rest != Created:
		return nil, Errorf(Failed, "machine %s no longer exists", r.Machine)
	}
	if r.Host != spec.GetHost() || r.Zone != spec.GetZone() { // there was no room in the first place
		if r, err = s.decide(fence, instance, func(r *record) error { r.place(spec); return nil }); err != nil {
			return nil, err
		}
	}
	if err := s.platform.Create(ctx, r.Machine, spec); err != nil {
		return nil, err
	}
	return s.describe(ctx, instance, r)
}

func (r *record) place(spec *providerv1.MachineSpec) {
	r.Group, r.Host, r.Zone = spec.GetGroup(), spec.GetHost(), spec.GetZone()
}

func (s *machines) start(ctx context.Context, fence *providerv1.Fence, instance string) (*providerv1.Machine, error) {
	return s.change(ctx, fence, instance, Created, Stopped, func(r record) error {
		return s.platform.Start(ctx, r.Host, r.Machine)
	})
}

func (s *machines) park(
	ctx context.Context, fence *providerv1.Fence, instance string, mode providerv1.ParkRequest_Mode, timeout time.Duration,
) (*providerv1.Machine, error) {
	return s.change(ctx, fence, instance, Running, Parked, func(r record) error {
		return s.platform.(Parker).Park(ctx, r.Host, r.Machine, mode, timeout)
	})
}

func (s *machines) resume(ctx context.Context, fence *providerv1.Fence, instance string) (*providerv1.Machine, error) {
	return s.change(ctx, fence, instance, Parked, Stopped, func(r record) error {
		return s.platform.(Parker).Resume(ctx, r.Host, r.Machine)
	})
}

// change acts on a machine that is in one state, and returns any other as it is. rest is what the machine counts as
// from then on while it does not run.
func (s *machines) change(
	ctx context.Context, fence *providerv1.Fence, instance string, from, rest State, act func(record) error,
) (*providerv1.Machine, error) {
	leave, err := s.queue.enter(ctx, instance)
	if err != nil {
		return nil, err
	}
	defer leave()
	r, err := s.decide(fence, instance, func(r *record) error {
		if err := r.checkAlive(instance); err != nil {
			return err
		}
		if r.Machine == "" {
			return Errorf(providerv1.Error_NOT_FOUND, "instance %s has no machine", instance)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	m, err := s.existing(ctx, r)
	if err != nil || r.state(m) != from {
		return r.describe(instance, m), err
	}
	was := r.Rest
	setRest := func(rest State) error {
		r, err = s.decide(fence, instance, func(r *record) error { r.Rest = rest; return nil })
		return err
	}
	if err := setRest(rest); err != nil {
		return nil, err
	}
	if err := act(r); err != nil {
		if isDefinite(err) {
			_ = setRest(was) // otherwise the machine counts as ended, and is replaced
		}
		return nil, err
	}
	return s.describe(ctx, instance, r)
}

func (s *machines) stop(ctx context.Context, fence *providerv1.Fence, instance string, timeout time.Duration) error {
	leave, err := s.queue.enter(ctx, instance)
	if err != nil {
		return err
	}
	defer leave()
	r, err := s.decide(fence, instance, func(r *record) error {
		if r.Rest == Parked {
			r.Rest = Stopped
		}
		return nil
	})
	if err != nil || r.Machine == "" || r.End == released {
		return err
	}
	m, err := s.find(ctx, r.Host, r.Machine)
	if err != nil || m == nil || m.State != Running && m.State != Parked {
		return err
	}
	return s.platform.Stop(ctx, r.Host, r.Machine, timeout)
}

func (s *machines) remove(ctx context.Context, fence *providerv1.Fence, instance string) error {
	leave, err := s.queue.enter(ctx, instance)
	if err != nil {
		return err
	}
	defer leave()
	r, err := s.decide(fence, instance, func(r *record) error {
		r.End = cmp.Or(r.End, removed)
		return nil
	})
	if err != nil || r.Machine == "" || r.End == released {
		return err
	}
	m, err := s.find(ctx, r.Host, r.Machine)
	if err != nil || m == nil {
		return err
	}
	return s.platform.Delete(ctx, r.Host, r.Machine)
}

// decide changes the record of an instance for a leader that may do so.
func (s *machines) decide(fence *providerv1.Fence, instance string, change func(*record) error) (record, error) {
	return s.ledger.decide(instance, func(r *record, _ others) error {
		if err := r.admit(instance, fence); err != nil {
			return err
		}
		return change(r)
	})
}

// find returns a machine of the platform, or nil if it does not exist.
func (s *machines) find(ctx context.Context, host, name string) (*Machine, error) {
	m, err := s.lookUp(ctx, host, name)
	if e, ok := errors.AsType[*Error](err); ok && e.Class == Throttled {
		return nil, err // each call can be repeated, and should wait for that
	}
	if err != nil {
		// Its class is about the listing. What it means for the call is not known.
		return nil, fmt.Errorf("list machines: %s", err)
	}
	return m, nil
}

func (s *machines) lookUp(ctx context.Context, host, name string) (*Machine, error) {
	if finder, ok := s.platform.(Finder); ok {
		return finder.FindMachine(ctx, host, name)
	}
	all, err := s.platform.List(ctx, host, name)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(m Machine) bool { return m.Name == name })
	if i < 0 {
		return nil, nil
	}
	return &all[i], nil
}

// existing returns the machine of a record, or NOT_FOUND.
func (s *machines) existing(ctx context.Context, r record) (*Machine, error) {
	m, err := s.find(ctx, r.Host, r.Machine)
	if m == nil && err == nil {
		err = Errorf(providerv1.Error_NOT_FOUND, "machine %s does not exist", r.Machine)
	}
	return m, err
}

func (s *machines) describe(ctx context.Context, instance string, r record) (*providerv1.Machine, error) {
	m, err := s.existing(ctx, r)
	return r.describe(instance, m), err
}

// describe returns the machine as the protocol has it, or nil without one. An empty record is that of a machine without
// an instance.
func (r *record) describe(instance string, m *Machine) *providerv1.Machine {
	if m == nil {
		return nil
	}
	created := m.CreateTime
	if created.IsZero() {
		created = r.CreateTime
	}
	d := &providerv1.Machine{Id: proto.String(m.Name), State: m.State.Enum(), Addresses: m.Addresses}
	for _, port := range slices.Sorted(maps.Keys(m.Endpoints)) {
		d.Endpoints = append(d.Endpoints, &providerv1.Machine_Endpoint{Port: new(port), Address: new(m.Endpoints[port])})
	}
	if instance != "" {
		d.State = r.state(m).Enum()
		d.Instance, d.Cluster, d.Incarnation = &instance, &r.Cluster, &r.Incarnation
		d.Zone, d.Host = &r.Zone, &r.Host
		if r.Group != "" {
			d.Group = &r.Group
		}
	}
	if !created.IsZero() {
		d.CreateTime = timestamppb.New(created)
	}
	switch d.GetState() {
	case Stopped:
		d.Message = proto.String(cmp.Or(m.Message, "the machine does not run"))
	case Parked:
		d.Message = proto.String(cmp.Or(m.Message, "parked"))
	}
	return d
}
