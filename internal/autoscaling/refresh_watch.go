package autoscaling

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling/note"
)

// MaxWatchedGroups bounds Rollout.Watch.
const MaxWatchedGroups = 64

// RefreshWatch is what a refresh knows about the groups of Rollout.Watch.
type RefreshWatch struct {
	// Baselines has the responses from before the new version, for each group that existed and had a balancer.
	Baselines []WatchBaseline `cbor:"1,keyasint,omitempty"`
	// Compared is set once a group has had enough requests to judge the new version.
	Compared bool `cbor:"2,keyasint,omitempty"`
	// Rise describes the errors of RiseGroup, until later responses confirm or refute it. RiseTime is when the last rise
	// was seen. Earlier responses do not count again.
	Rise      note.Note `cbor:"3,keyasint,omitempty"`
	RiseGroup string    `cbor:"4,keyasint,omitempty"`
	RiseTime  Time      `cbor:"5,keyasint,omitempty" time:"since"`
}

// WatchBaseline counts the responses of a watched group.
type WatchBaseline struct {
	Group    string `cbor:"1,keyasint,omitempty"`
	Requests int64  `cbor:"2,keyasint,omitempty"`
	Errors   int64  `cbor:"3,keyasint,omitempty"`
}

// Equal reports whether both records have the same content.
func (f RefreshStatus) Equal(other RefreshStatus) bool {
	sameWatch := f.Watch.equal(other.Watch)
	other.Watch = f.Watch
	return sameWatch && f == other
}

func (w *RefreshWatch) equal(other *RefreshWatch) bool {
	if w == nil || other == nil {
		return w == other
	}
	sameRise := w.Rise == other.Rise && w.RiseGroup == other.RiseGroup && w.RiseTime == other.RiseTime
	return sameRise && w.Compared == other.Compared && slices.Equal(w.Baselines, other.Baselines)
}

// WatchedGroups returns the ids of the groups whose responses judge a refresh of this one.
func (g *Group) WatchedGroups() []string {
	if g.Rollout == nil || g.Rollout.MaxErrorPercent >= 100 || g.Desired == 0 {
		return nil
	}
	return g.Rollout.Watch
}

func checkWatch(ids []string) error {
	const field = "rollout.watch"
	for n, id := range ids {
		if !ValidID(id) {
			return FieldErrorf(entry(field, n), "must be the id of a group of the same namespace: an id has %s", IDSyntax)
		}
	}
	return first(
		checkCount(field, len(ids), MaxWatchedGroups),
		checkUnique(field, ids, func(id string) string { return id }),
	)
}
