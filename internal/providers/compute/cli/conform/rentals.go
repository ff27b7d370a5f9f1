package conform

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
)

// deleteTimeout bounds the wait for the deletion of one server, besides the lag.
const deleteTimeout = 3 * time.Minute

// rentals records the servers that one test has asked for, so that all are deleted after it. They are deleted by id where it
// is known, so that none is left behind even if the listing commands under test are wrong.
type rentals struct {
	mu  sync.Mutex
	all []rental
}

// rental has no id if its creation has failed, or has an unknown outcome.
type rental struct {
	name, id, cluster string
	asked             time.Time    // when its create ended; zero if that was refused
	seen              cloud.Server // as a read has last shown it; zero if none has
	isDeleted         bool         // the cloud has accepted its deletion
}

func (r *rentals) add(rented rental) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, rented)
}

// last returns the newest rental that has an id and matches, or else the zero value.
func (r *rentals) last(matches func(rental) bool) rental {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, rented := range slices.Backward(r.all) {
		if rented.id != "" && matches(rented) {
			return rented
		}
	}
	return rental{}
}

func (r *rentals) of(id string) rental {
	return r.last(func(rented rental) bool { return rented.id == id })
}

func (r *rentals) idOf(name string) string {
	return r.last(func(rented rental) bool { return rented.name == name }).id
}

func (r *rentals) noteSighting(s cloud.Server) {
	r.change(s.ID, func(rented *rental) { rented.seen = s })
}

func (r *rentals) noteDeletion(id string) {
	r.change(id, func(rented *rental) { rented.isDeleted = true })
}

func (r *rentals) change(id string, edit func(*rental)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n := range r.all {
		if id != "" && r.all[n].id == id {
			edit(&r.all[n])
		}
	}
}

// deleteAll deletes the rented servers, and all others with the tests' cluster label, such as twins. Its error names each
// server that may be left. The test must have ended.
func (p patient) deleteAll(ctx context.Context) error {
	var errs []error
	for _, r := range p.rented.all {
		if r.id == "" {
			errs = append(errs, mayBeLeft(r, p.identify(ctx, r)))
		}
	}
	listed, err := p.Platform.List(ctx, contracttest.ClusterName)
	errs = append(errs, err)
	for _, s := range listed {
		if s.Labels[cloud.ClusterLabel] == contracttest.ClusterName {
			p.addFound(s)
		}
	}
	for _, r := range p.rented.all {
		if r.id != "" {
			errs = append(errs, mayBeLeft(r, p.deleteServer(ctx, r)))
		}
	}
	return errors.Join(errs...)
}

func mayBeLeft(r rental, err error) error {
	if err == nil {
		return nil
	}
	name := r.name
	if r.id != "" && r.id != r.name {
		name += " (" + r.id + ")"
	}
	return fmt.Errorf("server %s may be left, so look for it and delete it yourself: %w", name, err)
}

func (p patient) addFound(s cloud.Server) {
	if p.rented.of(s.ID).id == "" {
		p.rented.add(rental{name: s.Name, id: s.ID, cluster: s.Labels[cloud.ClusterLabel], seen: s})
	}
}

// identify adds the servers of a rental without an id.
func (p patient) identify(ctx context.Context, r rental) error {
	servers, err := p.find(ctx, r)
	if err == nil && len(servers) == 0 && !r.asked.IsZero() {
		return errors.New("create may have succeeded, but named does not show it")
	}
	for _, s := range servers {
		if s.Labels[cloud.ClusterLabel] == r.cluster {
			p.addFound(s)
		} else if p.rented.of(s.ID).id == "" {
			err = errors.Join(err, fmt.Errorf("%s has its name, but not its labels", s.ID))
		}
	}
	return err
}

// deleteServer returns when the server is gone. It also deletes one that get cannot read, or has never shown.
func (p patient) deleteServer(ctx context.Context, r rental) error {
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout+2*p.Platform.Lag())
	defer cancel()
	var refusal error
	for isAccepted := false; ; { // ends with ctx
		_, err := p.Get(ctx, r.id)
		r = p.rented.of(r.id)
		isMissing := providers.ClassOf(err) == providers.NotFound
		if isMissing && (r.isDeleted || exists(r.seen)) {
			return nil
		}
		if isAccepted && err != nil && providers.ClassOf(err) != providers.Throttled {
			return err
		}
		if !isAccepted {
			refusal = p.Delete(ctx, cloud.Server{ID: r.id})
			isAccepted = refusal == nil
		}
		mayBeTooEarly := time.Since(r.asked) < p.Platform.Lag()
		if refusal != nil && providers.ClassOf(refusal) != providers.Throttled && !mayBeTooEarly {
			return errors.Join(refusal, err)
		}
		if providers.Pause(ctx, pollPause) != nil {
			return errors.Join(refusal, errors.New("get still shows it"))
		}
	}
}
