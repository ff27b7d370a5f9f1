package reports_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// An instance without a host could not be freed by declaring the host lost and fenced.
func TestAnEarlyLaunchBelongsToTheOnlyHostIfThatIsUnreachable(t *testing.T) {
	s := story.After("configuration web; group web max=2 desired=1 configuration=web")
	down := autoscaling.Host{Provider: s.InstanceNamed("i1").Provider, ID: "h1", Zone: "default", Problem: "no route to host"}
	s.Write(func(tx *fsm.Tx) { reports.RecordHosts(tx, down.Provider, []autoscaling.Host{down}) })
	if got := s.InstanceNamed("i1").Host; got != "h1" {
		t.Errorf("its host is %q", got)
	}
}

func TestARentedHostKeepsTheSmallerOfTwoMemories(t *testing.T) {
	for engineMiB, want := range map[int64]int64{0: 1894, 1024: 1024, 2048: 1894} {
		s := story.Run()
		h := autoscaling.Host{Provider: "sim", ID: "h1", Store: "store", Capacity: autoscaling.Resources{MemoryMiB: 1894}}
		h.Bought.Group = "hosts"
		listed := h
		listed.Capacity.MemoryMiB = engineMiB
		var got int64
		s.Write(func(tx *fsm.Tx) {
			tx.PutHost(&h)
			reports.RecordHosts(tx, "sim", []autoscaling.Host{listed})
			got = tx.Host("sim", "h1").Capacity.MemoryMiB
			tx.DeleteHost("sim", "h1") // it has no instance
		})
		if got != want {
			t.Errorf("with an engine of %d MiB, the host has %d, want %d", engineMiB, got, want)
		}
	}
}
