package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// ImageChanges returns what is due for pushed images, at most limit: to note that one is unused or used again, or to
// delete one that has been unused for a day.
func ImageChanges(r fsm.Reader, now autoscaling.Time, limit int) (changes []func(*fsm.Tx)) {
	var namespace string
	var uses map[string]versions.ImageUse
	for i := range r.PushedImages("") {
		if len(changes) == limit {
			break
		}
		if i.Namespace != namespace {
			namespace = i.Namespace
			uses = versions.ImageUses(r, namespace)
		}
		_, isUsed := uses[i.Name().String()]
		isMarked := i.UnusedSince != 0
		switch {
		case isUsed && isMarked:
			changes = append(changes, markImage(*i, 0))
		case isUsed:
		case !isMarked:
			changes = append(changes, markImage(*i, now))
		case now >= i.UnusedSince.Add(autoscaling.UnusedImageLife):
			changes = append(changes, func(tx *fsm.Tx) { tx.DeletePushedImage(i) })
		}
	}
	return changes
}

func markImage(i autoscaling.PushedImage, unusedSince autoscaling.Time) func(*fsm.Tx) {
	i.UnusedSince = unusedSince
	return func(tx *fsm.Tx) { tx.PutPushedImage(&i) }
}

// SweepImages makes the ImageChanges, and returns how many.
func SweepImages(tx *fsm.Tx, limit int) int {
	changes := ImageChanges(tx.Reader, tx.Now(), limit)
	for _, change := range changes {
		change(tx)
	}
	return len(changes)
}
