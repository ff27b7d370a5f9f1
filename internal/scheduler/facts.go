package scheduler

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

func reportDegraded(group autoscaling.UID, message note.Note) plan.Fact {
	return func(tx *fsm.Tx) { reports.RecordDegraded(tx, group, message) }
}
