package cluster_test

import (
	"testing"

	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// A node that took such entries for applied would open its pools with an empty state.
func TestEntriesOnTheirWayToTheMachineAreNotApplied(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, _ := withBrokenDisks(t, 3)
		f := c.Followers()[0]
		c.Write(put("x", "1"))
		c.EnsureSame()
		before := f.AppliedIndex()
		c.Write(put("x", "2"))
		c.EnsureSame()
		if got := f.AppliedIndexBehind(before); got != before || f.AppliedIndex() <= before {
			t.Errorf("%d entries are said to be applied, want %d; then %d", got, before, f.AppliedIndex())
		}
	})
}
