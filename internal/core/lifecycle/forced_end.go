package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// CountForcedEnd adds ends to the group's count of their kind, from which findings follow. The count begins again
// after a quiet time, and with another limit.
func CountForcedEnd(tx *fsm.Tx, i *autoscaling.Instance, end autoscaling.ForcedEnd) {
	now := tx.Now()
	end.Instance = i.ID
	end.FirstTime = now
	end.LastTime = now
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		var recent []autoscaling.ForcedEnd
		for _, old := range g.ForcedEnds {
			hasSameLimit := old.MemoryMiB == end.MemoryMiB && old.Timeout == end.Timeout
			switch {
			case now >= old.ExpireTime():
			case old.Kind != end.Kind:
				recent = append(recent, old)
			case hasSameLimit:
				end.Count += old.Count
				end.FirstTime = old.FirstTime
			}
		}
		g.ForcedEnds = append(recent, end)
		return true
	})
}

// recordCutDrain records that an instance on its way out of the group leaves a pool that has not reported it as
// drained. i is the caller's own copy, which the caller puts.
func recordCutDrain(tx *fsm.Tx, i *autoscaling.Instance) {
	if i.State != autoscaling.Terminating && i.State != autoscaling.Parking {
		return // its machine runs on
	}
	end := autoscaling.ForcedEnd{Kind: autoscaling.EndDrainTimeout, Count: 1}
	for _, b := range i.Balancers {
		if b.State == autoscaling.AttachmentDraining && assess.DrainTimeout(b) > end.Timeout {
			end.Timeout = assess.DrainTimeout(b)
			end.Place = b.Provider + "/" + b.Pool
		}
	}
	if end.Place == "" {
		return
	}
	end.Message = note.DrainCutShort(end.Timeout, end.Place)
	AddTimelineEntry(tx, i, autoscaling.StepDrain, end.Message)
	EmitInstanceEvent(tx, tx.Group(i.Group), i, autoscaling.EventInstanceStep, autoscaling.StepDrain, end.Message)
	CountForcedEnd(tx, i, end)
}
