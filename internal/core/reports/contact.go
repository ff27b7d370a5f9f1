package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Contact is what a provider knows of the machine of a launching instance.
type Contact struct {
	Group    autoscaling.UID
	Instance autoscaling.InstanceID
	IsLost   bool             // the machine is frozen or unreachable
	SeenTime autoscaling.Time // when the last listing shows it running, or Never
}

// judge returns whether the instance's launch has to wait for a sighting, and the message that the instance gets.
func (c Contact) judge(r fsm.Reader, platform assess.Platform, i *autoscaling.Instance) (isUnseen bool, message note.Note) {
	isListed := !c.IsLost && c.SeenTime >= i.StateTime
	isVouchedFor := isListed || assess.IsFoundHealthy(platform, i)
	isSeen := i.State == autoscaling.PendingProceed && isVouchedFor
	needsSighting := i.Unseen() || assess.NeedsContact(r, i)
	isUnseen = needsSighting && !isSeen
	isHeldByLoss := isUnseen && c.IsLost
	message = i.HealthMessage()
	switch {
	case isHeldByLoss && message == "":
		message = note.MachineUnreachable()
	case !isHeldByLoss && message == note.MachineUnreachable():
		message = ""
	}
	return isUnseen, message
}

// IsNews reports whether RecordContact has something to write.
func (c Contact) IsNews(r fsm.Reader, platform assess.Platform, i *autoscaling.Instance) bool {
	isUnseen, message := c.judge(r, platform, i)
	differs := isUnseen != i.Unseen() || message != i.HealthMessage()
	return differs && i.State.Launching()
}

// RecordContact holds the instance's launch, or lets it go on.
func RecordContact(tx *fsm.Tx, platform assess.Platform, contact Contact) {
	i := lifecycle.LiveInstance(tx, contact.Group, contact.Instance)
	if i == nil || !contact.IsNews(tx.Reader, platform, i) {
		return
	}
	c := *i
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Unseen, t.HealthMessage = contact.judge(tx.Reader, platform, i) })
	putChecked(tx, &c)
}
