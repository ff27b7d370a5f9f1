package control_test

import (
	"testing"

	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func TestKeysAreKeptWhileInstancesUseThem(t *testing.T) {
	w, _ := members(t, nil)
	rotate := func() error {
		return w.Do(func(tx *fsm.Tx) error {
			return w.Ops.RotateInstanceKey(tx, control.RotateInstanceKeyRequest{Secret: []byte("x")})
		})
	}
	resize := func(desired int32) {
		w.MustDo(func(tx *fsm.Tx) error {
			_, err := w.Ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{Name: web, Desired: desired})
			return err
		})
		w.Drive()
	}
	keys := func() (numbers []uint32) {
		for k := range w.View().InstanceKeys() {
			numbers = append(numbers, k.Number)
		}
		return numbers
	}
	for range 2 { // nothing uses the first
		if err := rotate(); err != nil {
			t.Fatal(err)
		}
	}
	resize(4)
	if err := rotate(); err != nil {
		t.Fatal(err)
	}
	if got := keys(); len(got) != 2 || got[0] != 2 || got[1] != 3 {
		t.Errorf("there are the keys %d, want 2 for the instance and 3 for new ones", got)
	}
	use := map[uint32]int{}
	for i := range w.View().Instances(w.Group("web").UID) {
		use[i.TokenKey]++
	}
	if use[0] != 3 || use[2] != 1 {
		t.Errorf("instances by key: %v", use)
	}
	resize(0)
	if err := rotate(); err != nil {
		t.Fatal(err)
	}
	if got := keys(); len(got) != 1 || got[0] != 4 {
		t.Errorf("after the end of all instances there are the keys %d, want 4", got)
	}
}
