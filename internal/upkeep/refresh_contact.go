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
	if t.IsUnseen != nil && t.IsUnseen(i) {
		t.unreachable = append(t.unreachable, i.ID)
	}
}

// lacksContact reports whether at least half of the new instances in service are unreachable.
func (t *RefreshTally) lacksContact() bool {
	inService := len(t.canaries) + int(t.replaced)
	return len(t.unreachable) > 0 && 2*len(t.unreachable) >= inService
}

// awaitContact continues a wait beyond its end, and fails the refresh if the machines stay unreachable.
func (d *refreshDecision) awaitContact(end autoscaling.Time) *RefreshStep {
	problem := fmt.Sprintf("the machine of %s is frozen or unreachable", d.unreachable[0])
	if d.now >= end.Add(outageTimeout) {
		return d.fail(note.Text(problem))
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepWait, message: note.Text("waiting, because " + problem)})
}
