package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordLastWords keeps a quoted line of the console of a failed launch, whose machine is about to be deleted.
func RecordLastWords(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, quoted string) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil || i.LastWords() != "" {
		return
	}
	c := *i
	words := note.ConsoleSaid(id, quoted)
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.LastWords = words })
	lifecycle.PutInstance(tx, &c)
}
