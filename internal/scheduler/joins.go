package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/reports"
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
func (t *term) joinHosts(ctx context.Context, provider string, joiner providers.HostJoiner) {
	var joining sync.Map
	for providers.Pause(ctx, t.Limits.ObserveInterval) == nil {
		v := t.State.View()
		g := v.HostGroup(provider)
		if g == nil {
			continue
		}
		for i := range v.Instances(g.UID) {
			if _, busy := joining.Load(i.ID); !busy && lifecycle.AwaitsJoin(g, i) {
				joining.Store(i.ID, true)
				t.calls.Go(func() { t.joinHost(ctx, joiner, g.UID, i.ID); joining.Delete(i.ID) })
			}
		}
	}
}

// joinHost tries until the instance has joined or its launch has ended.
func (t *term) joinHost(ctx context.Context, by providers.HostJoiner, group autoscaling.UID, id autoscaling.InstanceID) {
	for interval := minJoinInterval; ctx.Err() == nil; interval = min(2*interval, maxJoinInterval) {
		v, began := t.State.View(), time.Now()
		g, i := v.Group(group), v.Instance(group, id)
		if i == nil || !lifecycle.AwaitsJoin(g, i) {
			return
		}
		result := tryJoin(ctx, by, g, id, i.Addresses)
		if t.record(ctx, func(tx *fsm.Tx) { reports.RecordHostJoin(tx, result) }) == nil && result.Problem == "" {
			t.observed[g.HostGroup.Provider].listSoon()
		}
		_ = providers.Pause(ctx, interval-time.Since(began))
	}
}

func tryJoin(
	ctx context.Context, by providers.HostJoiner, g *autoscaling.Group, id autoscaling.InstanceID, addresses []string,
) reports.HostJoin {
	r := reports.HostJoin{Group: g.UID, Instance: id}
	if len(addresses) == 0 {
		r.Problem = note.Text("the machine has no address")
		return r
	}
	h := providers.Host{ID: string(id), Added: autoscaling.AddedHost{Address: addresses[0]}}
	if h.Added.HasPublicAddress() && !g.HostGroup.AllowPublicAddress {
		r.Final, r.Problem = true, note.Text(addresses[0]+" is public, and the ports that Docker publishes bypass ufw: "+
			"give the zone a private network, or set hostGroup.allowPublicAddress")
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	store, err := by.JoinHost(ctx, &h)
	if r.Added, r.Store = h.Added, text.Line(store); err != nil {
		r.Final, r.Problem = errors.Is(err, providers.ErrBootFailed), note.Text(err.Error())
	}
	return r
}
