package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// These bound the wait for hosts that are silent, and not yet known to be.
const (
	nextHostDelay      = 500 * time.Millisecond
	imageSurveyTimeout = 3 * time.Second
)

// imageFinder gets the facts of images from hosts.
type imageFinder struct {
	compute map[string]providers.Compute
	open    providers.OpenSecret
	pulls   *imagePulls
}

func newImageFinder(compute map[string]providers.Compute, open providers.OpenSecret) imageFinder {
	return imageFinder{compute: compute, open: open, pulls: newImagePulls()}
}

// providerNames returns the providers that run the images of containers.
func (f imageFinder) providerNames() (names []string) {
	for name, compute := range f.compute {
		if _, ok := compute.(providers.ImageInspector); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// inspect implements v1.InspectImage. Images choose their texts, so these are cleaned.
func (f imageFinder) inspect(ctx context.Context, r fsm.Reader, q v1.ImageQuery) *pb.ImageFacts {
	facts, err := f.find(ctx, r, plan.ImageQuery(q))
	if err != nil {
		return &pb.ImageFacts{UnknownReason: text.Line(err.Error()), Pulling: errors.Is(err, errPulling)}
	}
	m := &pb.ImageFacts{
		Digest: facts.Digest, Ports: facts.Ports, Architecture: text.Line(facts.Architecture),
		WorkingDir: text.Line(facts.WorkingDir), Program: text.Line(facts.Program),
	}
	for _, path := range facts.Volumes {
		m.Volumes = append(m.Volumes, text.Line(path))
	}
	return m
}

func (f imageFinder) find(ctx context.Context, r fsm.Reader, q plan.ImageQuery) (none providers.ImageFacts, _ error) {
	compute, err := providers.Configured("compute provider", f.compute, q.Template.Provider)
	if err != nil {
		return none, err
	}
	inspector, ok := compute.(providers.ImageInspector)
	if !ok {
		return none, fmt.Errorf("provider %s cannot inspect images", q.Template.Provider)
	}
	if err := compute.ValidateSpec(providers.MachineSpec{Image: q.Template.Image}); err != nil {
		return none, err
	}
	search, err := plan.SearchForImage(r, q, f.open)
	if err != nil {
		return none, err
	}
	key := pullKeyOf(q, search)
	if pull := f.pulls.find(key); pull != nil && q.Pull {
		return f.pulls.await(ctx, key, pull)
	}
	facts, hosts, err := surveyImage(ctx, inspector, search)
	isFinal := err == nil && !search.IsNew
	if isFinal || !q.Pull || len(hosts) == 0 {
		return facts, err
	}
	pull := f.pulls.start(key, func(ctx context.Context) (fetched providers.ImageFacts, err error) {
		for _, host := range hosts {
			fetched, err = inspector.FetchImage(ctx, host, search.Spec)
			if !errors.Is(err, providers.ErrWrongArchitecture) {
				break
			}
		}
		return fetched, err
	})
	return f.pulls.await(ctx, key, pull)
}

// surveyImage asks one host after another, without waiting for slow ones. It returns the first host that has the image,
// or else an error and those that lack it.
func surveyImage(
	ctx context.Context, inspector providers.ImageInspector, s plan.ImageSearch,
) (none providers.ImageFacts, hosts []string, failure error) {
	type response struct {
		host  string
		facts providers.ImageFacts
		err   error
	}
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithTimeout(ctx, imageSurveyTimeout)
	defer cancel()
	responses := make(chan response, len(s.Hosts))
	unasked := s.Hosts
	for awaited := len(s.Hosts); awaited > 0 && ctx.Err() == nil; {
		if len(unasked) > 0 {
			host := unasked[0]
			unasked = unasked[1:]
			calls.Go(func() {
				facts, err := inspector.InspectImage(ctx, host, s.Spec)
				responses <- response{host, facts, err}
			})
		}
		select {
		case r := <-responses:
			if r.err == nil {
				return r.facts, []string{r.host}, nil
			}
			if providers.ClassOf(r.err) == providers.NotFound {
				hosts = append(hosts, r.host)
			}
			failure = r.err
			awaited--
		case <-time.After(nextHostDelay):
			if len(unasked) == 0 && len(hosts) > 0 {
				cancel()
			}
		}
	}
	if len(hosts) > 0 {
		return none, hosts, fmt.Errorf("no responding host that could run it has image %s", s.Spec.Image)
	}
	if ctx.Err() != nil {
		return none, nil, errors.New("no host has responded in time")
	}
	return none, nil, failure
}
