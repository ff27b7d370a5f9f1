package upkeep

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// stateWithVolumeOn returns the state an hour later, with the volume on the host.
func (w *stateAt) stateWithVolumeOn(host string) fsm.View {
	w.Now = w.Now.Add(time.Hour)
	w.do(func(tx *fsm.Tx) {
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "data", Host: host})
	})
	return w.View()
}

func TestTheNewerRecordOfAVolumeOutlastsARestore(t *testing.T) {
	w := newState(t)
	older := w.stateWithVolumeOn("old")
	newer := w.stateWithVolumeOn("new")
	held := func(v fsm.View, takeOver bool) fsm.View {
		d := Recovered(v, w.Now, fixedIDs{}).Draft(w.Now, fixedIDs{})
		d.Do(func(tx *fsm.Tx) {
			c := *tx.Cluster()
			c.Hold = new(*c.Hold)
			c.Hold.TakeOver = takeOver
			tx.PutCluster(&c)
		})
		return d.View()
	}
	for name, c := range map[string]struct{ running, saved fsm.View }{
		"a running cluster":           {newer, older},
		"a recovery, a later backup":  {held(older, false), newer},
		"a recovery, an older backup": {held(newer, false), older},
		"a takeover, a later backup":  {held(older, true), newer},
		"a takeover, an older backup": {held(newer, true), older},
	} {
		_, finish, err := Restore(c.saved)(c.running, w.Now, fixedIDs{})
		if err != nil {
			t.Fatal(err)
		}
		d := c.running.Draft(w.Now, fixedIDs{}) // a replacement keeps these records
		d.Do(func(tx *fsm.Tx) { err = finish(tx) })
		if got := d.View().VolumeHome("sim", "data").Host; got != "new" || err != nil {
			t.Errorf("%s: the volume is on the %s host; error: %v", name, got, err)
		}
	}
}

func TestAResumedMachineDoesNotBringBackAnInstanceThatLeaves(t *testing.T) {
	w := newState(t)
	w.do(func(tx *fsm.Tx) {
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: "g"}, ID: "i-1", State: autoscaling.Terminating,
		})
		var resumed assess.ListedMachine
		resumed.Instance = "i-1"
		lifecycle.RecordResumed(tx, "g", []assess.ListedMachine{resumed}, false)
	})
	if got := w.View().Instance("g", "i-1").State; got != autoscaling.Terminating {
		t.Errorf("it is %s", got)
	}
}
