package scheduler

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// difficultCloud is a memoryCloud whose reads show older states, and that takes machines back. Its mutex guards these
// fields too. The functions may be nil.
type difficultCloud struct {
	*memoryCloud

	statedLag  time.Duration
	age        func(request string) time.Duration // of the state that a request sees
	delay      func() time.Duration               // of an answer
	tellsNoID  bool                               // after a create
	spot       string                             // a type whose machines end after spotLife
	spotLife   time.Duration
	showsEnded bool // it does not forget such machines
	isLocked   bool // the credentials have expired
	onCreate   func()
	onDelete   func(cloud.Server)

	past     []cloudSnapshot
	ended    map[string]time.Time
	answered map[string]bool // the servers whose creation has returned without an error
}

type cloudSnapshot struct {
	time    time.Time
	servers []cloud.Server
}

func newDifficultCloud(c *memoryCloud, lag time.Duration) *difficultCloud {
	d := &difficultCloud{memoryCloud: c, statedLag: lag, ended: map[string]time.Time{}, answered: map[string]bool{}}
	d.age = func(string) time.Duration { return lag }
	c.around = d
	return d
}

func (c *difficultCloud) Lag() time.Duration { return c.statedLag }

// advance ends the machines whose time is over, and records the state. The caller holds the mutex.
func (c *difficultCloud) advance() {
	c.servers = slices.DeleteFunc(c.servers, func(s *cloud.Server) bool {
		isOver := c.spot != "" && s.Type == c.spot && time.Since(s.CreateTime) >= c.build+c.spotLife
		if isOver {
			c.ended[s.ID] = time.Now()
		}
		return isOver
	})
	now := cloudSnapshot{time: time.Now()}
	for _, s := range c.servers {
		now.servers = append(now.servers, *s)
	}
	c.past = append(c.past, now)
}

// seenBy returns the state that a request sees. The caller holds the mutex.
func (c *difficultCloud) seenBy(request string) cloudSnapshot {
	c.advance()
	at := time.Now().Add(-c.age(request))
	for _, then := range slices.Backward(c.past) {
		if !then.time.After(at) {
			return cloudSnapshot{at, slices.Clone(then.servers)}
		}
	}
	return cloudSnapshot{time: at}
}

// answer runs a request, and delays its answer.
func (c *difficultCloud) answer(ctx context.Context, request func() error) error {
	var isLocked bool
	var delay time.Duration
	c.change(func() { isLocked = c.isLocked })
	if isLocked {
		return cloud.StatusError(http.StatusUnauthorized, "the credentials have expired")
	}
	err := request()
	c.change(func() {
		c.advance()
		if c.delay != nil {
			delay = c.delay()
		}
	})
	if delay > 0 && providers.Pause(ctx, delay) != nil {
		return ctx.Err()
	}
	return err
}

func (c *difficultCloud) search(ctx context.Context, request string, matches func(*cloud.Server) bool) (found []cloud.Server, err error) {
	err = c.answer(ctx, func() error {
		return c.do(ctx, request, func() error {
			found = slices.DeleteFunc(c.seenBy(request).servers, func(s cloud.Server) bool {
				return !matches(&s) || c.hides != nil && c.hides()
			})
			return nil
		})
	})
	return found, err
}

func (c *difficultCloud) List(ctx context.Context, _ string) ([]cloud.Server, error) {
	return c.search(ctx, "list", func(*cloud.Server) bool { return true })
}

func (c *difficultCloud) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	return c.search(ctx, "named", func(s *cloud.Server) bool { return nameOf(s) == name })
}

// lookUp returns a server as a request sees it. The caller holds the mutex.
func (c *difficultCloud) lookUp(request, id string) (cloud.Server, error) {
	then := c.seenBy(request)
	if n := slices.IndexFunc(then.servers, func(s cloud.Server) bool { return s.ID == id }); n >= 0 {
		return then.servers[n], nil
	}
	if end, hasEnded := c.ended[id]; hasEnded && c.showsEnded && end.Before(then.time) {
		return cloud.Server{}, providers.Errorf(providers.NotFound, "server %s %w", id, cloud.ErrDeleted)
	}
	return cloud.Server{}, providers.Errorf(providers.NotFound, "no server %s", id)
}

func (c *difficultCloud) Get(ctx context.Context, id string) (s cloud.Server, err error) {
	err = c.answer(ctx, func() error {
		return c.do(ctx, "get", func() (err error) {
			s, err = c.lookUp("get", id)
			return err
		})
	})
	return s, err
}

func (c *difficultCloud) Create(ctx context.Context, name string, spec providers.MachineSpec) (s cloud.Server, err error) {
	err = c.answer(ctx, func() (err error) {
		s, err = c.memoryCloud.Create(ctx, name, spec)
		return err
	})
	if err != nil {
		return cloud.Server{}, err
	}
	c.change(func() {
		c.answered[s.ID] = true
		if c.onCreate != nil {
			c.onCreate()
		}
	})
	if c.tellsNoID {
		return cloud.Server{}, nil
	}
	return s, nil
}

// alter runs a change, unless the cloud denies the server because it is new.
func (c *difficultCloud) alter(ctx context.Context, id string, request func() error) error {
	return c.answer(ctx, func() (err error) {
		c.change(func() { _, err = c.lookUp("change", id) })
		if err != nil {
			return err
		}
		return request()
	})
}

func (c *difficultCloud) Start(ctx context.Context, s cloud.Server) error {
	return c.alter(ctx, s.ID, func() error { return c.memoryCloud.Start(ctx, s) })
}

func (c *difficultCloud) Stop(ctx context.Context, s cloud.Server, force bool) error {
	return c.alter(ctx, s.ID, func() error { return c.memoryCloud.Stop(ctx, s, force) })
}

func (c *difficultCloud) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	return c.alter(ctx, s.ID, func() error { return c.memoryCloud.Relabel(ctx, s, labels) })
}

func (c *difficultCloud) Delete(ctx context.Context, s cloud.Server) error {
	return c.alter(ctx, s.ID, func() error {
		return c.at(ctx, "delete", s.ID, func(n int) {
			if c.onDelete != nil {
				c.onDelete(*c.servers[n])
			}
			c.servers = slices.Delete(c.servers, n, n+1)
		})
	})
}
