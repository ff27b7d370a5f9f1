package cloud

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	// refusalPause follows a listing with wrong credentials. Platforms lock accounts after many attempts.
	refusalPause = time.Minute
	// minPollPause is the least time between the listings that waiting calls cause.
	minPollPause = 200 * time.Millisecond
)

// listings is what the provider remembers of its listings. All waiting calls share them: polling each server would use
// up the budget.
type listings struct {
	mu      sync.Mutex
	tried   time.Time // when the last attempt began or ended
	polling bool      // a waiting call lists
	refusal error     // of the last attempt, if the credentials were wrong

	// Of the newest listing that has succeeded:
	began    time.Time
	requests int64
	servers  map[string]Server // by id
}

// ListPause implements providers.Pacer. It grows with the pages of a listing.
func (p *Provider) ListPause() time.Duration {
	p.last.mu.Lock()
	defer p.last.mu.Unlock()
	return p.budget.ListPause() * time.Duration(max(1, p.last.requests))
}

// List implements providers.Compute.
func (p *Provider) List(ctx context.Context, _, cluster string) (providers.Listing, error) {
	servers, err := p.list(ctx, cluster)
	if err != nil {
		return providers.Listing{}, err
	}
	var listing providers.Listing
	for _, id := range slices.Sorted(maps.Keys(servers)) {
		listing.Machines = append(listing.Machines, servers[id].machine())
	}
	listing.Store, err = p.platform.Store(ctx)
	return listing, err
}

// LastSighting implements providers.Sighter.
func (p *Provider) LastSighting(machineID string) providers.Sighting {
	p.last.mu.Lock()
	defer p.last.mu.Unlock()
	s, isListed := p.last.servers[machineID]
	if !isListed || s.State != Running {
		return providers.Sighting{}
	}
	seen := providers.Sighting{Until: p.last.began.Add(-s.Age)}
	if s.Uptime > 0 {
		seen.Since = seen.Until.Add(-s.Uptime)
	}
	return seen
}

// FindMachine implements providers.Finder.
func (p *Provider) FindMachine(ctx context.Context, _, machineID string) (providers.Machine, error) {
	s, err := p.servers.getUnlisted(ctx, machineID)
	if s.State == Off {
		s.Message = "it is powered off"
	}
	return s.machine(), err
}

func (p *Provider) list(ctx context.Context, cluster string) (map[string]Server, error) {
	began := time.Now()
	if err := p.last.begin(); err != nil {
		return nil, err
	}
	ctx = withPriority(ctx, providers.PriorityList)
	found, err := p.platform.List(ctx, cluster)
	servers := map[string]Server{} // pages may overlap
	for _, s := range p.listed(found, began) {
		if s.Labels[ClusterLabel] == cluster {
			servers[s.ID] = s
		}
	}
	l := &p.last
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tried = time.Now()
	if providers.ClassOf(err) == providers.Unauthorized {
		l.refusal = err
	}
	if err == nil && !began.Before(l.began) {
		l.began, l.servers, l.requests = began, servers, accountOf(ctx).requests.Load()
	}
	return servers, err
}

// begin returns a recent refusal of the credentials, or else notes an attempt.
func (l *listings) begin() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusal == nil || time.Since(l.tried) >= refusalPause {
		l.tried, l.refusal = time.Now(), nil
	}
	return l.refusal
}

// poll returns the newest listing. It lists only if the scheduler's listing is overdue, so that both together stay
// below half of the budget.
func (p *Provider) poll(ctx context.Context, cluster string) (servers map[string]Server, began time.Time) {
	l, overdue := &p.last, max(p.ListPause()*3/2, minPollPause)
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.polling && time.Since(l.tried) >= overdue {
		l.polling = true
		l.mu.Unlock()
		_, _ = p.list(ctx, cluster) // the scheduler reports the errors of its own listings
		l.mu.Lock()
		l.polling = false
	}
	return l.servers, l.began
}

// await returns the server once it is done, or NotFound once it is gone. If ctx ends before, the error has the call
// repeated: all that it needs to go on is on the platform.
func (p *Provider) await(ctx context.Context, s Server, done func(Server) bool) (Server, error) {
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	var asked time.Time
	for seen := time.Now(); !done(s); {
		if providers.Pause(ctx, min(max(p.ListPause()/10, minPollPause/2), time.Second)) != nil {
			return s, tryLater(time.Second, "server %s is still %s", s.ID, s.State)
		}
		servers, began := p.poll(ctx, s.Labels[ClusterLabel])
		if !began.After(seen) {
			continue
		}
		now, isListed := servers[s.ID]
		if !isListed {
			if time.Since(asked) < p.ListPause()*time.Duration(p.waiting.Load()) {
				continue // while listings are wrong, all calls together ask as often as one
			}
			asked = time.Now()
			var err error
			now, err = p.servers.get(ctx, s.ID)
			if isUnconfirmed(err) {
				continue
			}
			if err != nil {
				return s, err
			}
		}
		s, seen = now, time.Now()
	}
	return s, nil
}
