package scheduler

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/providers"
)

const (
	// imageAnswerLife is how long a final answer about an image counts, and imageRetry how long another one does.
	imageAnswerLife = time.Minute
	imageRetry      = 2 * time.Second
)

// successorImages fetches the images that groups need before they stop all their instances, and checks that the host could
// start them. The preparer may have fetched them, but long ago, and it does not know what a refresh pulls again.
type successorImages struct {
	t    *term
	wake chan struct{}

	mu      sync.Mutex
	fetches map[imageKey]*imageFetch
}

// imageKey is a version that is to follow an instance. Each refresh asks anew.
type imageKey struct {
	instance autoscaling.InstanceID
	digest   string
	refresh  int32
}

type imageFetch struct {
	instance  *autoscaling.Instance
	version   *autoscaling.ConfigurationVersion
	due, busy bool
	status    upkeep.ImageStatus
	expires   time.Time
}

func newSuccessorImages(t *term) *successorImages {
	return &successorImages{t: t, wake: make(chan struct{}, 1), fetches: map[imageKey]*imageFetch{}}
}

// status implements upkeep.Images.
func (s *successorImages) status(i *autoscaling.Instance, v *autoscaling.ConfigurationVersion) upkeep.ImageStatus {
	if _, ok := s.t.Compute[i.Provider].(providers.ImageProvider); !ok {
		return upkeep.ImageStatus{Present: true}
	}
	key := imageKey{instance: i.ID, digest: v.Digest}
	if g := s.t.State.View().Group(i.Group); g != nil && g.Refresh != nil {
		key.refresh = g.Refresh.ID
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fetches[key] == nil {
		s.fetches[key] = &imageFetch{instance: i, version: v}
	}
	f := s.fetches[key]
	if !f.busy && !time.Now().Before(f.expires) {
		f.due = true
		f.busy = true
		f.status = upkeep.ImageStatus{Problem: f.status.Problem}
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
	return f.status
}

func (s *successorImages) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
			s.startFetches(ctx)
		}
	}
}

func (s *successorImages) startFetches(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.fetches, func(_ imageKey, f *imageFetch) bool { return !f.busy && time.Now().After(f.expires) })
	for _, f := range s.fetches {
		if f.due {
			f.due = false
			s.t.calls.Go(func() {
				_, err := s.fetch(ctx, f.instance, f.version)
				if err == nil {
					err = s.t.checkPublishing(ctx, f.instance.Provider, f.instance.Host)
				}
				s.record(f, err)
			})
		}
	}
}

func (s *successorImages) fetch(
	ctx context.Context, i *autoscaling.Instance, v *autoscaling.ConfigurationVersion,
) (image providers.Image, _ error) {
	r := s.t.State.View().Reader
	spec, err := plan.SuccessorSpec(r, i, v, s.t.Now())
	if err != nil {
		return image, err
	}
	var problem note.Note
	spec.PullSecret, problem = plan.PullSecret(r, v.Configuration, v.Version, s.t.OpenSecret)
	if problem != "" {
		return image, errors.New(problem.String())
	}
	ctx, cancel := context.WithTimeout(ctx, preparePatience)
	defer cancel()
	if images, ok := s.t.Compute[i.Provider].(providers.ImageProvider); ok {
		image, err = images.ProvideImage(ctx, i.Host, spec)
	}
	if failed := plan.RollbackFailed(i.Group, err); failed != nil {
		s.t.reporter.report(fact{apply: failed})
	}
	return image, err
}

func (s *successorImages) record(f *imageFetch, err error) {
	status, life := upkeep.ImageStatus{Present: true}, imageAnswerLife
	if err != nil {
		status = upkeep.ImageStatus{Problem: note.Text(err.Error()), Refused: plan.FailsLaunch(err)}
	}
	if !status.Present && !status.Refused {
		life = imageRetry
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.busy = false
	f.status = status
	f.expires = time.Now().Add(life)
}
