package moves

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// maxSkipped bounds the errors in the notes of a restore.
const maxSkipped = 200

// Skipped collects the errors of dumps that are loaded as far as they can be.
type Skipped struct {
	notes   []note.Note
	further int
}

// Add records one error.
func (s *Skipped) Add(volume, line string) {
	if len(s.notes) < maxSkipped {
		s.notes = append(s.notes, note.RestoreSkipped(volume, note.Text(line)))
		return
	}
	s.further++
	s.notes = append(s.notes[:maxSkipped], note.RestoreSkipped(volume, note.Text(fmt.Sprintf("%d further errors", s.further))))
}

// Copied reports that the target has all the data that it can get.
func (s *Skipped) Copied(tx *fsm.Tx, m *Move) {
	tx.ChangeActivity(m.ID(), func(a *autoscaling.Activity) bool {
		for _, n := range s.notes {
			lifecycle.AddNote(a, n)
		}
		return len(s.notes) > 0
	})
	Copied(tx, m)
}
