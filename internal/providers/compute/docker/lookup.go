package docker

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// hubAnswerLife is how long Docker Hub's digest of a tag is reused. It counts each lookup as a pull.
const hubAnswerLife = 10 * time.Minute

// lookUp returns the digest that the name has in its registry. The engine downloads the manifest for that.
func (e *engine) lookUp(ctx context.Context, name string, l login) (string, error) {
	found, err := e.client().DistributionInspect(ctx, name, client.DistributionInspectOptions{EncodedRegistryAuth: l.header})
	return found.Descriptor.Digest.String(), err
}

// latestDigest looks up the specification's tag. Groups and hosts share Docker Hub's answers.
func (p *Provider) latestDigest(ctx context.Context, e *engine, spec providers.MachineSpec, l login) (string, error) {
	q := question{name: longTag(spec.Image), login: l.header, digest: spec.ImageDigest}
	if latest, ok := p.hubDigests.get(q); ok {
		return latest, nil
	}
	latest, err := e.lookUp(ctx, spec.Image, l)
	if err == nil && strings.HasPrefix(q.name, "docker.io/") {
		p.hubDigests.put(q, latest, hubAnswerLife)
	}
	return latest, err
}

// question identifies a lookup. digest is what the caller has, so that no answer is older than the caller's image.
type question struct{ name, login, digest string }

// answers remembers the results of lookups. The zero value is empty.
type answers[T any] struct {
	mu         sync.Mutex
	byQuestion map[question]answer[T]
}

type answer[T any] struct {
	value   T
	expires time.Time
}

func (a *answers[T]) get(q question) (value T, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	last := a.byQuestion[q]
	return last.value, time.Now().Before(last.expires)
}

func (a *answers[T]) put(q question, value T, life time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byQuestion == nil {
		a.byQuestion = map[question]answer[T]{}
	}
	maps.DeleteFunc(a.byQuestion, func(_ question, old answer[T]) bool { return time.Now().After(old.expires) })
	a.byQuestion[q] = answer[T]{value, time.Now().Add(life)}
}
