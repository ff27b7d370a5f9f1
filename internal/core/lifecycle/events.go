package lifecycle

import (
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func decimal(n int32) string { return strconv.Itoa(int(n)) }

// EmitHost emits the event of a change of a host.
func EmitHost(tx *fsm.Tx, h *autoscaling.Host, message note.Note) {
	tx.Emit(assess.HostEvent(h, message))
}
