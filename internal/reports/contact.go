package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// Contact is what a provider knows of the machine of a launching instance. It may know neither, as of one that has ended.
type Contact struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	IsLost   bool // the machine is frozen or unreachable
	IsSeen   bool // the last listing shows it running
}

// IsNews reports whether RecordContact has something to write.
func (c Contact) IsNews(r fsm.Reader, platform lifecycle.Platform, i *autoscaling.Instance) bool {
	if i.Unreachable() {
		return c.IsSeen && !c.IsLost && i.State.Launching()
	}
	return c.IsLost && lifecycle.NeedsContact(r, platform, i)
}

// RecordContact holds the instance's launch, or lets it go on.
func RecordContact(tx *fsm.Tx, platform lifecycle.Platform, contact Contact) {
	i := lifecycle.LiveInstance(tx, contact.Group, contact.Instance)
	if i == nil || !contact.IsNews(tx.Reader, platform, i) {
		return
	}
	c := *i
	c.ChangeTrouble(func(t *autoscaling.Trouble) {
		t.Unreachable = contact.IsLost
		t.HealthMessage = ""
		if contact.IsLost {
			t.HealthMessage = note.MachineUnreachable()
		}
	})
	putChecked(tx, &c)
}
