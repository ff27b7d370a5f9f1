package reports

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HostJoin is the result of an attempt to reach the engine on an instance of a host group.
type HostJoin struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	// Problem is why it has not joined. Final says that it never will.
	Problem note.Note
	Final   bool
	Added   autoscaling.AddedHost
	Store   string
	// MemoryMiB is what the engine has; 0: unknown.
	MemoryMiB int64
}

// RecordHostJoin records the instance's host, or why its launch waits or fails.
func RecordHostJoin(tx *fsm.Tx, r HostJoin) {
	g, i := tx.Group(r.Group), lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || !assess.AwaitsJoin(g, i) {
		return
	}
	if r.Final {
		lifecycle.FailLaunch(tx, i, r.Problem)
		return
	}
	c, h := *i, admission.FutureHost(tx.Reader, i)
	if !admission.HasKnownSize(h) {
		r.Problem = note.HostSizeUnknown()
	}
	if r.Problem != "" && r.Problem == i.HealthMessage() {
		return
	}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = r.Problem })
	if r.Problem == "" {
		c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Joined = true })
		h.Added, h.Store, h.OpenSince, h.UpdateTime = r.Added, r.Store, tx.Now(), tx.Now()
		if r.MemoryMiB > 0 && r.MemoryMiB < h.Capacity.MemoryMiB {
			h.Capacity.MemoryMiB = r.MemoryMiB
			recordSmallEngine(tx, i, r.MemoryMiB)
		}
		tx.PutHost(h)
		lifecycle.EmitHost(tx, h, note.HostJoined(h.ID, g.ID))
	}
	putChecked(tx, &c)
}

// recordSmallEngine notes in the host group that the instance's engine has less memory than its type says.
func recordSmallEngine(tx *fsm.Tx, i *autoscaling.Instance, mib int64) {
	digest := tx.ConfigurationVersion(i.Configuration, i.Version).Digest
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		others := slices.DeleteFunc(slices.Clone(g.SmallEngines), func(e autoscaling.SmallEngine) bool {
			return e.Digest != digest || e.InstanceType == i.InstanceType
		})
		g.SmallEngines = append(others, autoscaling.SmallEngine{Digest: digest, InstanceType: i.InstanceType, MemoryMiB: mib})
		return true
	})
}
