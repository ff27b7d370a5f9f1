package scheduler

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// memoryCloud is a cloud.Platform whose requests pass the real transport. It knows no state Stopped.
type memoryCloud struct {
	client *http.Client
	around cloud.Platform // what providers get in its place; nil: itself

	mu           sync.Mutex
	likeNova     bool // it allows equal names, and boots on create
	build, lag   time.Duration
	hides        func() bool // a server from a listing
	fault        func(request string) cloudFault
	soldOut      string // a type
	servers      []*cloud.Server
	created      int
	requests     map[string]int
	lateRequests []func() error
}

type cloudFault int

const (
	noFault cloudFault = iota
	lostResponse
	lateRequest
	ignoredRequest
	refusedRequest
)

func (c *memoryCloud) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

func (c *memoryCloud) count(request string) (n int) {
	c.change(func() { n = c.requests[request] })
	return n
}

func (c *memoryCloud) RoundTrip(*http.Request) (*http.Response, error) {
	time.Sleep(50 * time.Millisecond)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func (c *memoryCloud) do(ctx context.Context, request string, effect func() error) error {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://cloud.invalid", nil)
	response, err := c.client.Transport.RoundTrip(r)
	if err != nil {
		return err
	}
	response.Body.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests[request]++
	c.requests["all"]++
	c.finishBuilds()
	fault := noFault
	if c.fault != nil {
		fault = c.fault(request)
	}
	switch fault {
	case noFault:
		return effect()
	case ignoredRequest:
		return nil
	case refusedRequest:
		return cloud.StatusError(http.StatusLocked, "the server is protected")
	case lostResponse:
		_ = effect()
	case lateRequest:
		c.lateRequests = append(c.lateRequests, effect)
	}
	return errors.New("connection reset")
}

func (c *memoryCloud) deliverLate() {
	for _, effect := range c.lateRequests {
		_ = effect()
	}
	c.lateRequests = nil
}

func (c *memoryCloud) finishBuilds() {
	for _, s := range c.servers {
		switch {
		case s.State != cloud.Building, time.Since(s.CreateTime) < c.build:
		case s.Type == c.soldOut:
			s.State, s.Err = cloud.Failed, providers.Errorf(providers.OutOfCapacity, "No valid host")
		case c.likeNova:
			s.State = cloud.Running
		default:
			s.State = cloud.Off
		}
	}
}

func (*memoryCloud) UsedFields() []string                     { return nil }
func (*memoryCloud) ValidateSpec(providers.MachineSpec) error { return nil }
func (*memoryCloud) Store(context.Context) (string, error)    { return "project", nil }

func (*memoryCloud) Catalog(context.Context) (autoscaling.Catalog, error) {
	return autoscaling.Catalog{}, nil
}

func (c *memoryCloud) visible(ctx context.Context, request string) (found []cloud.Server, err error) {
	err = c.do(ctx, request, func() error {
		for _, s := range c.servers {
			if hidden := c.hides != nil && c.hides(); !hidden && time.Since(s.CreateTime) >= c.lag {
				found = append(found, *s)
			}
		}
		return nil
	})
	return found, err
}

func (c *memoryCloud) List(ctx context.Context, _ string) ([]cloud.Server, error) {
	const page = 50
	found, err := c.visible(ctx, "list")
	for n := page; n < len(found) && err == nil; n += page {
		err = c.do(ctx, "list", func() error { return nil })
	}
	return found, err
}

func nameOf(s *cloud.Server) string { return cloud.Name(s.Labels[cloud.InstanceLabel]) }

func (c *memoryCloud) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	found, err := c.visible(ctx, "named")
	return slices.DeleteFunc(found, func(s cloud.Server) bool { return nameOf(&s) != name }), err
}

func (c *memoryCloud) Create(ctx context.Context, name string, spec providers.MachineSpec) (cloud.Server, error) {
	var s cloud.Server
	err := c.do(ctx, "create", func() error {
		if !c.likeNova && slices.ContainsFunc(c.servers, func(s *cloud.Server) bool { return nameOf(s) == name }) {
			return providers.Errorf(providers.Conflict, "the name is taken")
		}
		c.created++
		s = cloud.Server{
			ID: fmt.Sprint(c.created), Labels: spec.Labels, State: cloud.Building, Type: spec.InstanceType,
			CreateTime: time.Now(), Addresses: []string{fmt.Sprintf("10.0.%d.%d", c.created/256, c.created%256)},
		}
		c.servers = append(c.servers, new(s))
		return nil
	})
	if err != nil {
		return cloud.Server{}, err
	}
	return s, nil
}

func (c *memoryCloud) at(ctx context.Context, request, id string, effect func(n int)) error {
	return c.do(ctx, request, func() error {
		n := slices.IndexFunc(c.servers, func(s *cloud.Server) bool { return s.ID == id })
		if n < 0 {
			return providers.Errorf(providers.NotFound, "no server %s", id)
		}
		effect(n)
		return nil
	})
}

func (c *memoryCloud) Get(ctx context.Context, id string) (s cloud.Server, err error) {
	err = c.at(ctx, "get", id, func(n int) { s = *c.servers[n] })
	return s, err
}

func (c *memoryCloud) Start(ctx context.Context, s cloud.Server) error {
	return c.at(ctx, "start", s.ID, func(n int) { c.servers[n].State = cloud.Running })
}

func (c *memoryCloud) Stop(ctx context.Context, s cloud.Server, _ bool) error {
	return c.at(ctx, "stop", s.ID, func(n int) { c.servers[n].State = cloud.Off })
}

func (c *memoryCloud) Delete(ctx context.Context, s cloud.Server) error {
	return c.at(ctx, "delete", s.ID, func(n int) { c.servers = slices.Delete(c.servers, n, n+1) })
}

func (c *memoryCloud) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	return c.at(ctx, "relabel", s.ID, func(n int) { c.servers[n].Labels = labels })
}
