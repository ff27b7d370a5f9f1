package upkeep

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// A machine that is frozen, or whose platform has lost contact with it, stays in service. It proves nothing about its
// version, so a refresh ends a wait only when its machines have been seen to outlast it.

// sightingDelay is how far behind the present a platform's listings may be without a fault.
const sightingDelay = time.Minute

// Contact is what the present leader sees of machines. With its zero value, all count as seen.
type Contact struct {
	// Since is the start of its term.
	Since autoscaling.Time
	// LastSeen returns until when the last listing shows that the machine has run, or Never.
	LastSeen func(*autoscaling.Instance) autoscaling.Time
	// PassesCheck reports whether the probe, or a pool whose status can be read, finds the instance healthy.
	PassesCheck func(*autoscaling.Instance) bool
}

// PassesCheck reports whether a pool or the probe finds the instance healthy. That shows its machine running, whatever
// its provider can see.
func PassesCheck(r fsm.Reader, platform lifecycle.Platform, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if g == nil {
		return false
	}
	isHealthy, _ := checkedHealth(platform, g, i)
	return isHealthy
}

// addContact counts a new instance in service. A check still passes for a while after a machine's end, and nothing
// tells for how long. So it stands in for a listing only when the refresh can wait no longer.
func (t *RefreshTally) addContact(i *autoscaling.Instance) {
	if t.Contact.LastSeen == nil || t.Contact.LastSeen(i) >= t.contactWaitStart() {
		return
	}
	if t.contactIsOverdue() && t.Contact.PassesCheck(i) {
		return
	}
	t.unreachable = append(t.unreachable, i.ID)
}

func (t *RefreshTally) contactIsOverdue() bool {
	return t.now >= t.contactWaitStart().Add(outageTimeout)
}

// contactWaitStart returns from when the refresh waits only to see its machines. Nobody has looked for them while there
// was no leader.
func (t *RefreshTally) contactWaitStart() autoscaling.Time {
	return max(t.g.RefreshWaitEnd(), t.Contact.Since)
}

// lacksContact reports whether at least half of the new instances in service are unreachable.
func (t *RefreshTally) lacksContact() bool {
	inService := len(t.canaries) + int(t.replaced)
	return len(t.unreachable) > 0 && 2*len(t.unreachable) >= inService
}

// awaitContact continues a wait beyond its end, and fails the refresh if the machines stay unreachable.
func (d *refreshDecision) awaitContact() *RefreshStep {
	problem := fmt.Sprintf("the machine of %s is frozen or unreachable", d.unreachable[0])
	if d.contactIsOverdue() {
		return d.fail(note.Text(problem))
	}
	message := d.describeWait(d.f.State, d.f.Checkpoint)
	if d.now >= d.contactWaitStart().Add(sightingDelay) {
		message = note.Text("waiting, because " + problem)
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepWait, message: message})
}
