package reports_test

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// A guest that gets its address by DHCP may have it only after it was started.
func TestAnAddressThatComesLateIsRecorded(t *testing.T) {
	s := story.After("configuration web; group web max=2 desired=1 configuration=web; drive")
	i := s.InstanceNamed("i1")
	s.Write(func(tx *fsm.Tx) {
		tx.ChangeInstance(i.Group, i.ID, func(i *autoscaling.Instance) bool { i.Addresses = nil; return true })
		reports.RecordAddresses(tx, reports.Machine{Group: i.Group, Instance: i.ID, Addresses: []string{"10.0.0.9"}})
	})
	if got := s.InstanceNamed("i1").Addresses; !slices.Equal(got, []string{"10.0.0.9"}) {
		t.Errorf("its addresses are %v", got)
	}
}
