package conform

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cli"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
)

const (
	// deleteTimeout bounds the wait for the deletion of one server.
	deleteTimeout = 3 * time.Minute
	deletePause   = time.Second
)

// rentals records the servers that one test has asked for, so that all are deleted after it. They are deleted by id where it
// is known, so that none is left behind even if the listing commands under test are wrong.
type rentals struct {
	mu  sync.Mutex
	all []rental
}

// rental has no id if its creation has failed, or has an unknown outcome.
type rental struct{ name, id string }

// recorder is a platform that notes each creation.
type recorder struct {
	*cli.Platform
	rented *rentals
}

func (r recorder) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	s, err := r.Platform.Create(ctx, name, spec)
	r.rented.mu.Lock()
	defer r.rented.mu.Unlock()
	r.rented.all = append(r.rented.all, rental{name: name, id: s.ID})
	return s, err
}

func (r *rentals) idOf(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, rented := range slices.Backward(r.all) {
		if rented.name == name && rented.id != "" {
			return rented.id
		}
	}
	return ""
}

// deleteAll returns an error that names each server that may be left. The test must have ended.
func (r *rentals) deleteAll(ctx context.Context, platform *cli.Platform) error {
	var errs []error
	for _, rented := range r.all {
		if err := rented.delete(ctx, platform); err != nil {
			errs = append(errs, fmt.Errorf("server %s may be left, so look for it and delete it yourself: %w", rented.name, err))
		}
	}
	return errors.Join(errs...)
}

func (r rental) delete(ctx context.Context, platform *cli.Platform) error {
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	if r.id != "" {
		return deleteServer(ctx, platform, r.id)
	}
	servers, err := platform.Named(ctx, r.name)
	for _, s := range servers {
		if s.Labels[cloud.ClusterLabel] != contracttest.ClusterName {
			return fmt.Errorf("%s has its name, but not its labels", s.ID)
		}
		err = errors.Join(err, deleteServer(ctx, platform, s.ID))
	}
	return err
}

// deleteServer returns when the server is gone. It also deletes one that get cannot read.
func deleteServer(ctx context.Context, platform *cli.Platform, id string) error {
	var refusal error
	for isAccepted := false; ; { // ends with ctx
		_, err := platform.Get(ctx, id)
		if providers.ClassOf(err) == providers.NotFound {
			return nil
		}
		if !isAccepted {
			refusal = platform.Delete(ctx, cloud.Server{ID: id})
			isAccepted = refusal == nil
		}
		if err != nil && providers.ClassOf(err) != providers.Throttled {
			return errors.Join(refusal, err)
		}
		if refusal != nil && providers.ClassOf(refusal) != providers.Throttled {
			return refusal
		}
		if providers.Pause(ctx, deletePause) != nil {
			return errors.Join(refusal, fmt.Errorf("get still shows %s after %s", id, deleteTimeout))
		}
	}
}
