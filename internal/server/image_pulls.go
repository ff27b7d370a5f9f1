package server

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

const (
	pullWait       = 3 * time.Second // of one call
	pullTimeout    = time.Hour
	pullResultLife = time.Minute // if no call collects it

	maxPulls             = 32
	maxPullsPerNamespace = 4
)

var errPulling = errors.New("the image is still being pulled")

// pullKey is equal for the calls that may share a pull. It changes when a host falls silent, so that no caller keeps
// waiting for that host.
type pullKey struct {
	namespace, provider, hosts  string
	image, digest, sealedSecret string
	keepsImage, isNew           bool
}

func pullKeyOf(q plan.ImageQuery, s plan.ImageSearch) pullKey {
	key := pullKey{
		namespace: q.Namespace, provider: q.Template.Provider, hosts: strings.Join(s.Hosts, " "),
		image: s.Spec.Image, digest: s.Spec.ImageDigest, keepsImage: autoscaling.KeepsImage(s.Spec.Config), isNew: s.IsNew,
	}
	if s.Spec.PullSecret != nil {
		key.sealedSecret = string(s.Spec.PullSecret.Sealed)
	}
	return key
}

type imagePull struct {
	fetch func(context.Context) (providers.ImageFacts, error)

	done    chan struct{} // is closed when the fields below are set
	facts   providers.ImageFacts
	err     error
	endTime time.Time
}

func (p *imagePull) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// imagePulls runs pulls that outlast the calls that ask for them.
type imagePulls struct {
	queue chan *imagePull

	mu    sync.Mutex
	byKey map[pullKey]*imagePull
}

func newImagePulls() *imagePulls {
	return &imagePulls{queue: make(chan *imagePull, maxPulls), byKey: map[pullKey]*imagePull{}}
}

func (p *imagePulls) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case pull := <-p.queue:
			running.Go(func() {
				pulling, cancel := context.WithTimeout(ctx, pullTimeout)
				defer cancel()
				pull.facts, pull.err = pull.fetch(pulling)
				pull.endTime = time.Now()
				close(pull.done)
			})
		}
	}
}

// find returns the pull that is under way or has an uncollected result, or nil.
func (p *imagePulls) find(key pullKey) *imagePull {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.byKey, func(_ pullKey, pull *imagePull) bool {
		return pull.hasEnded() && time.Since(pull.endTime) > pullResultLife
	})
	return p.byKey[key]
}

// start returns the pull with the key. Above the limits that is one that never runs, and the caller's next call retries.
func (p *imagePulls) start(key pullKey, fetch func(context.Context) (providers.ImageFacts, error)) *imagePull {
	p.mu.Lock()
	defer p.mu.Unlock()
	if pull := p.byKey[key]; pull != nil {
		return pull
	}
	total := 0
	byNamespace := map[string]int{}
	for other, pull := range p.byKey {
		if !pull.hasEnded() {
			total++
			byNamespace[other.namespace]++
		}
	}
	pull := &imagePull{fetch: fetch, done: make(chan struct{})}
	if total < maxPulls && byNamespace[key.namespace] < maxPullsPerNamespace {
		p.byKey[key] = pull
		p.queue <- pull // it has space for all that have not ended
	}
	return pull
}

// await returns the result, or errPulling. A result is not reused, since the next apply may follow a push.
func (p *imagePulls) await(ctx context.Context, key pullKey, pull *imagePull) (providers.ImageFacts, error) {
	ctx, cancel := context.WithTimeout(ctx, pullWait)
	defer cancel()
	select {
	case <-ctx.Done():
		return providers.ImageFacts{}, errPulling
	case <-pull.done:
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byKey[key] == pull {
		delete(p.byKey, key)
	}
	return pull.facts, pull.err
}
