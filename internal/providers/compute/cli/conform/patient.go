package conform

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// pollPause is the time between two reads of a server that has not changed as expected.
const pollPause = time.Second

// patient is the platform under test. The tests expect to read what they have changed, so each change returns once get,
// named and list all show it, or the file's lag has passed. So does a read that is the first to show a new state.
// It notes each server in rented.
type patient struct {
	*cli.Platform
	rented *rentals
}

// Lag implements cloud.EventuallyConsistent. The lag has passed when a call returns.
func (patient) Lag() time.Duration { return 0 }

func (p patient) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	s, err := p.Platform.Create(ctx, name, spec)
	r := rental{name: name, id: s.ID, cluster: spec.Labels[cloud.ClusterLabel], asked: time.Now()}
	if err != nil && providers.ClassOf(err) != providers.UnknownOutcome {
		r.asked = time.Time{} // no server will appear
	}
	if err == nil && s.ID == "" {
		found, unread := p.find(ctx, r) // the provider looks again, and reports the error
		if unread == nil && len(found) == 0 {
			err = providers.Errorf(providers.Failed, "server %s was created, but named does not show it after the file's lag of %s; "+
				"if the cloud is that slow, set a longer lag", name, p.Platform.Lag())
		}
		for _, named := range found {
			if named.Labels[cloud.ClusterLabel] == r.cluster {
				s = named
			}
		}
		r.id = s.ID
	}
	p.rented.add(r)
	if err != nil || s.ID == "" {
		return s, err
	}
	if err := p.await(ctx, s.ID, exists); err != nil {
		return s, providers.Errorf(providers.Failed, "server %s was created, but %w", s.ID, err)
	}
	return s, nil
}

// find returns the servers with the rental's name as soon as there are any, and none after the lag.
func (p patient) find(ctx context.Context, r rental) ([]cloud.Server, error) {
	for { // ends after the lag
		isLast := time.Since(r.asked) >= p.Platform.Lag()
		servers, err := p.Platform.Named(ctx, r.name)
		if len(servers) > 0 || isLast {
			return servers, err
		}
		if err := providers.Pause(ctx, pollPause); err != nil {
			return nil, err
		}
	}
}

func (p patient) Start(ctx context.Context, s cloud.Server) error {
	return p.after(ctx, p.Platform.Start(ctx, s), s.ID, func(now cloud.Server) bool {
		return now.State != cloud.Off && now.State != cloud.Stopped
	})
}

// Stop does not wait for a shutdown, which a guest may ignore.
func (p patient) Stop(ctx context.Context, s cloud.Server, force bool) error {
	return p.after(ctx, p.Platform.Stop(ctx, s, force), s.ID, func(now cloud.Server) bool { return !force || now.State != cloud.Running })
}

func (p patient) Delete(ctx context.Context, s cloud.Server) error {
	err := p.Platform.Delete(ctx, s)
	if err == nil {
		p.rented.noteDeletion(s.ID)
	}
	return p.after(ctx, err, s.ID, func(now cloud.Server) bool { return !exists(now) })
}

func (p patient) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	return p.after(ctx, p.Platform.Relabel(ctx, s, labels), s.ID, func(now cloud.Server) bool { return maps.Equal(now.Labels, labels) })
}

// after returns the outcome of a change, and waits for the effect of one that has succeeded.
func (p patient) after(ctx context.Context, outcome error, id string, hasChanged func(cloud.Server) bool) error {
	if outcome == nil {
		_ = p.await(ctx, id, hasChanged) // the change may just be slow, and the test says what it misses
	}
	return outcome
}

func (p patient) Get(ctx context.Context, id string) (cloud.Server, error) {
	s, err := p.Platform.Get(ctx, id)
	if mismatch, ok := errors.AsType[cli.NotFoundMismatch](err); ok && p.rented.of(id).isDeleted {
		return s, providers.Errorf(providers.ClassOf(err), "server %s is deleted, but %s: %w", id, mismatch, err)
	}
	p.awaitOtherReads(ctx, s)
	return s, err
}

func (p patient) List(ctx context.Context, cluster string) ([]cloud.Server, error) {
	servers, err := p.Platform.List(ctx, cluster)
	p.awaitOtherReads(ctx, servers...)
	return servers, err
}

func (p patient) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	servers, err := p.Platform.Named(ctx, name)
	p.awaitOtherReads(ctx, servers...)
	return servers, err
}

func (p patient) awaitOtherReads(ctx context.Context, servers ...cloud.Server) {
	for _, s := range servers {
		if r := p.rented.of(s.ID); r.id != "" && !isAlike(r.seen, s) {
			p.rented.noteSighting(s)
			_ = p.await(ctx, s.ID, func(cloud.Server) bool { return true }) // the test says what it misses
		}
	}
}

// await returns nil when all reads agree on a server that is as wanted, or an error after the lag.
func (p patient) await(ctx context.Context, id string, isWanted func(cloud.Server) bool) error {
	lag := p.Platform.Lag()
	for began := time.Now(); lag > 0; {
		isLast := time.Since(began) >= lag
		err := p.compareReads(ctx, p.rented.of(id), isWanted)
		if err == nil {
			return nil
		}
		if isLast || providers.Pause(ctx, pollPause) != nil {
			return fmt.Errorf("after the file's lag of %s, %w", lag, err)
		}
	}
	return nil
}

// compareReads takes a server that a read lacks for the zero value.
func (p patient) compareReads(ctx context.Context, r rental, isWanted func(cloud.Server) bool) error {
	s, err := p.Platform.Get(ctx, r.id)
	if err != nil && providers.ClassOf(err) != providers.NotFound {
		return err
	}
	if !isWanted(s) {
		return errors.New("get does not show that")
	}
	named, err := p.Platform.Named(ctx, r.name)
	if err != nil || !isAlike(s, withID(named, r.id)) {
		return errors.Join(errors.New("named does not show it as get does"), err)
	}
	listed, err := p.Platform.List(ctx, r.cluster)
	listed = slices.DeleteFunc(listed, func(other cloud.Server) bool { return other.Labels[cloud.ClusterLabel] != r.cluster })
	wanted := s
	if s.Labels[cloud.ClusterLabel] != r.cluster {
		wanted = cloud.Server{}
	}
	if err != nil || !isAlike(wanted, withID(listed, r.id)) {
		return errors.Join(errors.New("list does not show it as get does"), err)
	}
	p.rented.noteSighting(s)
	return nil
}

func exists(s cloud.Server) bool { return s.ID != "" }

func isAlike(a, b cloud.Server) bool {
	return a.State == b.State && a.InDoubt == b.InDoubt && slices.Equal(a.Addresses, b.Addresses) && maps.Equal(a.Labels, b.Labels)
}

func withID(servers []cloud.Server, id string) cloud.Server {
	for _, s := range servers {
		if s.ID == id {
			return s
		}
	}
	return cloud.Server{}
}
