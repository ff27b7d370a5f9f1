package v1

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/rpc"
)

// sizeOf returns false if the group does not exist.
func sizeOf(v fsm.View, uid autoscaling.UID) (lifecycle.Sizes, bool) {
	g := v.Group(uid)
	if g == nil || g.State == autoscaling.GroupDeleted {
		return lifecycle.Sizes{}, false
	}
	return lifecycle.SizesOf(v.Reader, g), true
}

// sizeLog remembers the sizes that groups had before each change, so an idle group costs neither time nor memory. Each
// node keeps its own from the states that it applies, and nothing is lost with a leader.
type sizeLog struct {
	mu     sync.Mutex
	view   fsm.View         // the state that was recorded last
	since  autoscaling.Time // earlier sizes are unknown; Never: nothing is recorded yet
	swept  autoscaling.Time
	groups map[autoscaling.UID]pastSizes
}

// pastSizes are the sizes of one group, oldest first.
type pastSizes struct {
	since autoscaling.Time // earlier ones were dropped
	all   []pastSize
}

type pastSize struct {
	until autoscaling.Time
	size  lifecycle.Sizes
}

const (
	// sizePause is the resolution of the log. Commits within it do not wake its goroutine.
	sizePause = time.Second
	// The groups that change have equal shares of maxPastSizes (8 MiB), within the next two bounds.
	maxPastSizes      = 1 << 18
	minPastSizesShare = 16
	maxPastSizesShare = 8192
)

// run follows the node's state until ctx ends. It starts once the node is current: while a node replays its log, a
// second covers hours of changes.
func (l *sizeLog) run(ctx context.Context, node rpc.Node) {
	for !isCurrent(node) {
		if !pause(ctx, sizePause) {
			return
		}
	}
	subscription := node.Subscribe()
	defer subscription.Close()
	_, view := subscription.TakeWithView()
	l.record(fsm.Change{All: true}, view, node.Now())
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return
		case <-subscription.Ready:
		}
		change, view := subscription.TakeWithView()
		l.record(change, view, node.Now())
		if !pause(ctx, sizePause) {
			return
		}
	}
}

func isCurrent(node rpc.Node) bool {
	_, age := node.Applied()
	return node.Leader().Known() && age <= sizePause
}

// pause waits for d, and reports whether ctx is still alive.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// record compares the changed groups with the previous state.
func (l *sizeLog) record(change fsm.Change, view fsm.View, now autoscaling.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := l.view
	l.view = view
	if change.All || view.TimeSets() != previous.TimeSets() {
		l.since, l.swept, l.groups = now, now, map[autoscaling.UID]pastSizes{}
		return
	}
	for _, uid := range change.Groups {
		was, existed := sizeOf(previous, uid)
		switch is, exists := sizeOf(view, uid); {
		case !exists:
			delete(l.groups, uid)
		case existed && was != is:
			past := l.groups[uid]
			past.all = append(past.all, pastSize{view.Stamp(), was})
			l.groups[uid] = l.trimmed(past, now)
		}
	}
	if now.Sub(l.swept) >= time.Hour {
		l.sweep(now)
	}
}

// trimmed drops the sizes that are too old, and the oldest quarter of the share if the group exceeds it.
func (l *sizeLog) trimmed(past pastSizes, now autoscaling.Time) pastSizes {
	share := min(max(maxPastSizes/max(1, len(l.groups)), minPastSizesShare), maxPastSizesShare)
	n := 0
	if len(past.all) > share {
		n = len(past.all) - share*3/4
	}
	for n < len(past.all) && now.Sub(past.all[n].until) > autoscaling.MinutesKept {
		n++
	}
	if n == 0 {
		return past
	}
	return pastSizes{since: past.all[n-1].until, all: slices.Clone(past.all[n:])}
}

// sweep trims the groups that have stopped changing.
func (l *sizeLog) sweep(now autoscaling.Time) {
	l.swept = now
	for uid, past := range l.groups {
		if l.groups[uid] = l.trimmed(past, now); len(l.groups[uid].all) == 0 {
			delete(l.groups, uid)
		}
	}
}

// spans returns one of the SizeMetrics of a group in v, by its index. The last span has no end.
func (l *sizeLog) spans(v fsm.View, g *autoscaling.Group, metric int, now autoscaling.Time) []span {
	l.mu.Lock()
	defer l.mu.Unlock()
	past := l.groups[g.UID]
	from := max(l.since, past.since, createdBy(&g.Meta, now), now.Add(-autoscaling.MinutesKept))
	var all []span
	add := func(s lifecycle.Sizes, until autoscaling.Time) {
		if until > from {
			all, from = append(all, span{from, until, float64(s[metric])}), until
		}
	}
	for _, p := range past.all {
		add(p.size, p.until)
	}
	if l.since == autoscaling.Never {
		from = max(from, v.Stamp())
	} else if recorded, ok := sizeOf(l.view, g.UID); ok && l.view.Stamp() < v.Stamp() {
		add(recorded, v.Stamp())
	}
	current, _ := sizeOf(v, g.UID)
	add(current, math.MaxInt64)
	return all
}

// createdBy returns when a resource was created, or Never if that is after now: time may have been set back.
func createdBy(m *autoscaling.Meta, now autoscaling.Time) autoscaling.Time {
	if m.CreateTime > now {
		return autoscaling.Never
	}
	return m.CreateTime
}
