package upkeep

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// A machine that is frozen, or whose platform has lost contact with it, stays in service. It proves nothing about its
// version, so a refresh does not end a wait that rests on it.

// Contact is what the present leader sees of machines. With its zero value, all count as seen.
type Contact struct {
	// Since is the start of its term.
	Since autoscaling.Time
	// IsListed reports whether a recent listing shows that the machine runs.
	IsListed func(*autoscaling.Instance) bool
	// PassesCheck reports whether a pool or the probe finds the instance healthy.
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

// addContact counts a new instance in service.
func (t *RefreshTally) addContact(i *autoscaling.Instance) {
	if t.Contact.IsListed == nil || t.Contact.IsListed(i) {
		return
	}
	if t.Contact.PassesCheck(i) {
		return
	}
	t.unreachable = append(t.unreachable, i.ID)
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
	if d.now >= d.contactWaitStart().Add(outageTimeout) {
		return d.fail(note.Text(problem))
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepWait, message: note.Text("waiting, because " + problem)})
}
