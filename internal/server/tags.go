package server

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

// tagAnswerLife is how long the result of a lookup is reused. A registry may limit requests, and count wrong passwords.
const tagAnswerLife = 2 * time.Second

// tagLookups bounds how often the readers of a group make a node ask the registry.
type tagLookups struct {
	ask func(context.Context, fsm.Reader, *autoscaling.Group, *autoscaling.ConfigurationVersion) bool

	mu      sync.Mutex
	answers map[tagQuestion]*tagAnswer
}

type tagQuestion struct {
	group       autoscaling.UID
	imageDigest string
}

type tagAnswer struct {
	asked time.Time
	once  sync.Once
	moved bool
}

// hasMoved reports whether the registry has another image under the tag. Concurrent callers wait for the first one.
func (l *tagLookups) hasMoved(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
) bool {
	answer := l.answerTo(tagQuestion{g.UID, g.ImageDigest(v)})
	answer.once.Do(func() { answer.moved = l.ask(ctx, r, g, v) })
	return answer.moved
}

func (l *tagLookups) answerTo(q tagQuestion) *tagAnswer {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.answers, func(_ tagQuestion, a *tagAnswer) bool { return time.Since(a.asked) >= tagAnswerLife })
	if l.answers[q] == nil {
		l.answers[q] = &tagAnswer{asked: time.Now()}
	}
	return l.answers[q]
}

func (n *Node) newTagLookup() v1.TagLookup {
	lookups := &tagLookups{ask: n.tagHasMoved, answers: map[tagQuestion]*tagAnswer{}}
	return func(ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) explain.TagMove {
		resolver, ok := n.outside.compute[v.Template.Provider].(providers.ImageResolver)
		if !ok || autoscaling.IsPushedImage(v.Template.Image) {
			return explain.TagStays
		}
		onHost := make(chan bool, 1)
		go func() { onHost <- hasLocalTagMoved(ctx, resolver, plan.PinnedSpec(g, v), localUsesOf(r, g, v)) }() // ends with ctx
		asRun := versions.WithImageOfTask(r, g, v)
		inRegistry := asRun.ImageDigest(v) != "" && lookups.hasMoved(ctx, r, asRun, v)
		switch isOnHost := <-onHost; {
		case inRegistry:
			return explain.TagMovedInRegistry
		case isOnHost:
			return explain.TagMovedOnHost
		}
		return explain.TagStays
	}
}

// tagHasMoved asks through one host after another, until one has reached the registry.
func (n *Node) tagHasMoved(
	ctx context.Context, r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion,
) bool {
	resolver, ok := n.outside.compute[v.Template.Provider].(providers.ImageResolver)
	login, problem := plan.PullSecret(r, v.Configuration, v.Version, n.keys.Open)
	if !ok || problem != "" {
		return false
	}
	spec := plan.PinnedSpec(g, v)
	spec.PullSecret = login
	for _, host := range plan.HostsToAsk(r, g, v) {
		moved, err := resolver.TagHasMoved(ctx, host, spec)
		if err == nil {
			return moved
		}
		n.log.Debug("tag is not looked up", "group", g.ID, "host", host, "error", err)
	}
	return false
}
