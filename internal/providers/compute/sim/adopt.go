package sim

import (
	"context"

	"github.com/asctl/as/internal/providers"
)

// Inspect returns a machine by the platform's id, whether or not it belongs to an instance.
func (c *Cloud) Inspect(ctx context.Context, _, machineID string) (providers.Machine, error) {
	if err := c.admit(ctx); err != nil {
		return providers.Machine{}, err
	}
	return ask(ctx, c, func(t *table, now int64) (providers.Machine, error) {
		m := t.byPlatformID(machineID)
		if m == nil {
			return providers.Machine{}, noMachine(machineID)
		}
		return m.describe(now), nil
	})
}

func noMachine(id string) error {
	return providers.Errorf(providers.NotFound, "machine %s does not exist", id)
}

// Adopt gives a machine without an instance to one.
func (c *Cloud) Adopt(ctx context.Context, fence providers.Fence, spec providers.AdoptSpec) (providers.Machine, error) {
	if err := c.admit(ctx); err != nil {
		return providers.Machine{}, err
	}
	return ask(ctx, c, func(t *table, now int64) (providers.Machine, error) {
		m, err := t.adopt(now, fence, spec)
		if err != nil {
			return providers.Machine{}, err
		}
		return m.describe(now), nil
	})
}

func (t *table) adopt(now int64, fence providers.Fence, spec providers.AdoptSpec) (*machine, error) {
	if buried, err := t.checkGrave(fence, spec.Instance); err != nil {
		return nil, err
	} else if buried {
		return nil, removed(spec.Instance)
	}
	own, err := t.find(fence, spec.Instance)
	switch {
	case err != nil:
		return nil, err
	case own != nil && own.id == spec.MachineID:
		return own, nil
	case own != nil:
		return nil, providers.Errorf(providers.Conflict, "instance %s already has machine %s", spec.Instance, own.id)
	}
	m := t.byPlatformID(spec.MachineID)
	switch {
	case m == nil:
		return nil, noMachine(spec.MachineID)
	case m.instance != "":
		return nil, providers.Errorf(providers.Conflict, "machine %s belongs to instance %s of cluster %q", spec.MachineID, m.instance, m.cluster)
	case !spec.CreateTime.IsZero() && !sameTime(spec.CreateTime, m.created):
		return nil, providers.Errorf(providers.NotFound, "machine %s was replaced by another one of that name", spec.MachineID)
	case m.state(now) != providers.MachineRunning:
		return nil, providers.Errorf(providers.Failed, "machine %s must be running; it is %s", spec.MachineID, m.state(now))
	}
	ours := *m
	ours.instance = spec.Instance
	ours.tag = t.tag(tag{fence.Cluster, fence.Incarnation, spec.Group, m.zone, m.host, m.usage, job{}})
	ours.last = t.caller(caller{fence.Incarnation, fence.Epoch})
	t.takeIn(m.id)
	t.put(&ours)
	t.save(&ours)
	return &ours, nil
}

// Release takes the machine from its instance and lets it run. A machine that does not run is removed.
func (c *Cloud) Release(ctx context.Context, fence providers.Fence, _, instance string) error {
	if err := c.admit(ctx); err != nil {
		return err
	}
	return c.do(ctx, func(t *table, now int64) error { return t.release(now, fence, instance) })
}

func (t *table) release(now int64, fence providers.Fence, instance string) error {
	m := t.machines[instance]
	if m == nil || m.state(now) != providers.MachineRunning {
		return t.remove(now, fence, instance)
	}
	if _, err := t.find(fence, instance); err != nil {
		return err
	}
	free := *m
	free.instance = ""
	free.tag = t.tag(tag{zone: m.zone, host: m.host, usage: m.usage})
	free.last = nil
	t.drop(m)
	t.letOut(&free)
	t.saveOutside(&free) // before the grave: if the process dies in between, the call is repeated
	return t.remove(now, fence, instance)
}
