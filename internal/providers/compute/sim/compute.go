package sim

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"math"
	"time"

	"github.com/asctl/as/internal/providers"
)

var (
	_ providers.Compute       = (*Cloud)(nil)
	_ providers.Launcher      = (*Cloud)(nil)
	_ providers.Adopter       = (*Cloud)(nil)
	_ providers.HostLister    = (*Cloud)(nil)
	_ providers.UsageReporter = (*Cloud)(nil)
	_ providers.Parker        = (*Cloud)(nil)
	_ providers.Watcher       = (*Cloud)(nil)
)

// Ensure makes the record of the machine and gives it an address.
func (c *Cloud) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	only := c.EnsureAll(ctx, fence, []providers.MachineSpec{spec})[0]
	return only.Machine, only.Err
}

func (c *Cloud) ensure(t *table, now int64, fence providers.Fence, spec providers.MachineSpec, use usage) (*machine, error) {
	buried, err := t.checkGrave(fence, spec.Instance)
	if err != nil {
		return nil, err
	}
	if buried {
		return nil, removed(spec.Instance)
	}
	m, err := t.find(fence, spec.Instance)
	if m != nil || err != nil {
		return m, err
	}
	if capacity, limited := c.config.ZoneCapacity[spec.Zone]; limited && t.zones[spec.Zone] >= capacity {
		return nil, providers.Errorf(providers.OutOfCapacity, "zone %s is full: it holds at most %d machines", spec.Zone, capacity)
	}
	h, known := c.config.Hosts[spec.Host]
	if isInZone := known && h.Zone == spec.Zone; len(c.hosts) > 0 && !isInZone && !c.isBought(spec.Host) {
		return nil, providers.Errorf(providers.OutOfCapacity, "zone %s has no host %q", spec.Zone, spec.Host)
	}
	command, err := jobOf(spec)
	if err != nil {
		return nil, err
	}
	address, ok := t.addresses.take()
	if !ok {
		return nil, providers.Errorf(providers.QuotaExceeded, "all addresses of %s are in use", t.addresses.prefix)
	}
	m = &machine{
		instance: spec.Instance,
		tag:      t.tag(tag{fence.Cluster, fence.Incarnation, spec.Group, spec.Zone, spec.Host, use, command}),
		last:     t.caller(caller{fence.Incarnation, fence.Epoch}),
		address:  addressText(address),
		created:  now,
	}
	m.derive()
	t.put(m)
	t.save(m)
	t.mountAll(m, spec.Config)
	return m, nil
}

// Start returns when the machine runs or has ended instead.
func (c *Cloud) Start(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	only := c.StartAll(ctx, fence, host, []string{instance})[0]
	return only.Machine, only.Err
}

func (c *Cloud) start(t *table, now int64, fence providers.Fence, instance string) (*machine, error) {
	m, err := t.existing(fence, instance)
	if err != nil {
		return nil, err
	}
	// A start that takes longer than the delay was recorded by a node whose clock is ahead.
	if m.started() && m.runsAt <= now+int64(c.config.LaunchDelay) {
		return m, nil
	}
	m.runsAt = now + int64(c.config.LaunchDelay)
	switch {
	case c.fails(instance):
		m.endAt(m.runsAt, endFailed)
	case c.bornBroken.Load():
		m.endAt(m.runsAt, endBroken)
	case m.job.exit.Known:
		m.endAt(m.runsAt+int64(m.job.lasts), endExited)
	}
	t.save(m)
	return m, nil
}

// fails depends only on the seed and the instance, so that neither the order of calls nor a repeat changes the result.
func (c *Cloud) fails(instance string) bool {
	if c.config.FailureRate == 0 {
		return false
	}
	h := fnv.New64a()
	_, _ = h.Write(binary.LittleEndian.AppendUint64(nil, c.config.Seed)) // never fails
	_, _ = h.Write([]byte(instance))
	x := h.Sum64()
	x = (x ^ x>>33) * 0xff51afd7ed558ccd // FNV alone leaves similar ids close together
	x ^= x >> 33
	return float64(x) < c.config.FailureRate*math.MaxUint64
}

// Stop returns when the machine no longer runs: after the terminate delay or the time-out, whichever is shorter.
func (c *Cloud) Stop(ctx context.Context, fence providers.Fence, _, instance string, timeout time.Duration) error {
	if err := c.admit(ctx); err != nil {
		return err
	}
	left, err := ask(ctx, c, func(t *table, now int64) (time.Duration, error) {
		return c.stop(t, now, fence, instance, timeout)
	})
	if err != nil {
		return err
	}
	return c.wait(ctx, left)
}

// stop returns how long the machine still runs.
func (c *Cloud) stop(t *table, now int64, fence providers.Fence, instance string, timeout time.Duration) (time.Duration, error) {
	if buried, err := t.checkGrave(fence, instance); buried || err != nil {
		return 0, err
	}
	m, err := t.find(fence, instance)
	if m == nil || err != nil || !m.started() {
		return 0, err
	}
	at, why := now+int64(c.config.TerminateDelay), endStopped
	if killed := now + int64(max(0, timeout)); killed < at {
		at, why = killed, endKilled
	}
	if m.endAt(at, why) {
		t.save(m)
	}
	return time.Duration(m.endsAt - now), nil
}

// Remove frees the machine's address and its room in the zone. The id of the instance stays refused.
func (c *Cloud) Remove(ctx context.Context, fence providers.Fence, _, instance string) error {
	if err := c.admit(ctx); err != nil {
		return err
	}
	return c.do(ctx, func(t *table, now int64) error { return t.remove(now, fence, instance) })
}

func (t *table) remove(now int64, fence providers.Fence, instance string) error {
	if _, err := t.checkGrave(fence, instance); err != nil {
		return err
	}
	m, err := t.find(fence, instance)
	if err != nil {
		return err
	}
	g, buried := t.graves[instance]
	if buried && (g.cluster != fence.Cluster || g.spoke == fence.Incarnation && g.epoch == fence.Epoch) {
		return nil // the grave has this call already, or belongs to another cluster
	}
	if m != nil {
		t.drop(m)
		if m.hasOwnID() {
			t.lose(m.id)
			t.saveGone(m.id)
		}
	}
	t.bury(instance, grave{cluster: t.intern(fence.Cluster), spoke: t.intern(fence.Incarnation), epoch: fence.Epoch, dug: now})
	t.saveGrave(instance)
	return nil
}

// List returns the machines of the cluster in a stable order.
func (c *Cloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	if err := c.admit(ctx); err != nil {
		return providers.Listing{}, err
	}
	if !c.hasHost(host) {
		return providers.Listing{}, providers.Errorf(providers.Unavailable, "sim: host %q does not exist", host)
	}
	return ask(ctx, c, func(t *table, now int64) (providers.Listing, error) {
		if cluster != t.listed.cluster || now >= t.listed.until {
			t.listed = c.list(t, now, cluster)
		}
		store := t.store
		if c.isBought(host) {
			store += "/" + host
		}
		return providers.Listing{Store: store, Capacity: c.capacity(host), Machines: t.listed.machines[host]}, nil
	})
}

func (c *Cloud) list(t *table, now int64, cluster string) listed {
	l := listed{cluster: cluster, machines: map[string][]providers.Machine{}, until: math.MaxInt64}
	if len(c.config.Hosts) == 0 {
		l.machines[""] = make([]providers.Machine, 0, len(t.order))
	}
	for _, m := range t.order {
		if m.cluster != cluster {
			continue
		}
		described := m.describe(now)
		described.MinUptime = c.config.MinUptime
		host := c.listedWith(m.host)
		l.machines[host] = append(l.machines[host], described)
		for _, at := range [...]int64{m.runsAt, m.endsAt} {
			if at > now {
				l.until = min(l.until, at)
			}
		}
	}
	return l
}

// wait waits while a machine starts or stops.
func (c *Cloud) wait(ctx context.Context, d time.Duration) error {
	if err := providers.Pause(ctx, d); err != nil {
		return fmt.Errorf("sim: gave up waiting for the machine: %w", err)
	}
	return nil
}
