package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// SetUnlisted starts or ends the wait of a leaving instance for a machine that its provider has never shown.
func SetUnlisted(tx *fsm.Tx, c autoscaling.Instance, isUnlisted bool) {
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.MachineUnlisted = isUnlisted })
	PutInstance(tx, &c)
}

// GiveUpUnlisted ends that wait for all instances of the group, and reports whether there were any.
func GiveUpUnlisted(tx *fsm.Tx, group autoscaling.UID) (found bool) {
	for _, i := range slices.Collect(tx.Instances(group)) {
		if i.AwaitsListing() {
			SetUnlisted(tx, *i, false)
			found = true
		}
	}
	return found
}
