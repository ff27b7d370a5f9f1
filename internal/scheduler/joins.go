package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	joinTimeout = 20 * time.Second
	// The longest interval between logins stays below the rates at which OpenSSH and `ufw limit` lock an address out.
	minJoinInterval, maxJoinInterval = 2 * time.Second, 7 * time.Second
)

// addHostUserData adds what the machine needs to join, if it is one of a host group.
func (l *lane) addHostUserData(ctx context.Context, g *autoscaling.Group, spec *providers.MachineSpec) (err error) {
	if g.HostGroup == nil {
		return nil
	}
	joiner, ok := l.t.Compute[g.HostGroup.Provider].(providers.HostJoiner)
	if !ok {
		return fmt.Errorf("the leader has no provider %s that takes hosts", g.HostGroup.Provider)
	}
	if user, ok := l.compute.(providers.FieldUser); ok && !slices.Contains(user.UsedFields(), "user_data") {
		return fmt.Errorf("provider %s takes no user data, so its machines cannot become hosts", l.key.provider)
	}
	spec.UserData, err = joiner.HostUserData(ctx, spec.Instance, spec.UserData)
	return err
}

// joinHosts runs joinHost for each instance that is to become a host of the provider.
func (o *observer) joinHosts(ctx context.Context) {
	v := o.t.State.View()
	g := v.HostGroup(o.provider)
	if g == nil {
		return
	}
	for i := range v.Instances(g.UID) {
		if _, busy := o.joining.Load(i.ID); !busy && assess.AwaitsJoin(g, i) {
			o.joining.Store(i.ID, true)
			o.t.calls.Go(func() { o.t.joinHost(ctx, g.UID, i.ID); o.joining.Delete(i.ID) })
		}
	}
}

// joinHost tries until the instance has joined or its launch has ended.
func (t *term) joinHost(ctx context.Context, group autoscaling.UID, id autoscaling.InstanceID) {
	for interval := minJoinInterval; ctx.Err() == nil; interval = min(2*interval, maxJoinInterval) {
		v, began := t.State.View(), time.Now()
		g, i := v.Group(group), v.Instance(group, id)
		if i == nil || !assess.AwaitsJoin(g, i) {
			return
		}
		h, _, err := t.tryJoin(ctx, g, providers.Machine{Instance: string(id), Addresses: i.Addresses})
		result := reports.HostJoin{Group: group, Instance: id, Added: h.Added, Store: h.Store, MemoryMiB: h.Capacity.MemoryMiB}
		if err != nil {
			result.Problem = note.Text(err.Error())
			result.Final = errors.Is(err, providers.ErrBootFailed) || errors.Is(err, errPublicAddress)
		}
		if t.record(ctx, func(tx *fsm.Tx) { reports.RecordHostJoin(tx, result) }) == nil && err == nil {
			t.observed[g.HostGroup.Provider].listSoon()
		}
		_ = providers.Pause(ctx, interval-time.Since(began))
	}
}

var errPublicAddress = errors.New("is public, and the ports that Docker publishes bypass ufw: " +
	"give the zone a private network, or set hostGroup.allowPublicAddress")

// tryJoin makes one attempt. It returns the record of the host, with only the memory of its engine as capacity, and the machines on it.
func (s *Scheduler) tryJoin(
	ctx context.Context, g *autoscaling.Group, m providers.Machine,
) (*autoscaling.Host, []providers.Machine, error) {
	h := g.HostGroup.NewHost(0, 0)
	joiner, ok := s.Compute[h.Provider].(providers.HostJoiner)
	if !ok || len(m.Addresses) == 0 {
		return h, nil, fmt.Errorf("the machine has no address at which provider %s can reach it", h.Provider)
	}
	found := providers.Host{ID: m.Instance, Zone: m.Zone, Added: autoscaling.AddedHost{Address: m.Addresses[0]}}
	if found.Added.HasPublicAddress() && !g.HostGroup.AllowPublicAddress {
		return h, nil, fmt.Errorf("%s %w", found.Added.Address, errPublicAddress)
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	listing, err := joiner.JoinHost(ctx, &found, string(s.State.View().Cluster().ID))
	h.ID, h.Zone, h.Bought.Group, h.Added, h.Store = found.ID, found.Zone, g.UID, found.Added, text.Line(listing.Store)
	h.Capacity.MemoryMiB = listing.Capacity.MemoryMiB
	return h, listing.Machines, err
}
