package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func on(host string, c control.ListedVolume) control.ListedVolume {
	c.Host = control.HostName{Provider: "sim", ID: host}
	return c
}

func (w *world) delete(volume string, listed ...control.ListedVolume) (result string) {
	if err := w.Do(func(tx *fsm.Tx) error {
		chosen, err := w.Ops.ChooseVolumeToDelete(tx, request(volume, ""), listed)
		result = "deleted on " + chosen.Host.ID
		w.Ops.ForgetVolume(tx, request(volume, ""), chosen.Host)
		return err
	}); err != nil {
		return err.Error()
	}
	return result
}

func TestOnlyACopyThatNobodyNeedsIsDeleted(t *testing.T) {
	type listed = control.ListedVolume
	h1 := on("h1", listed{Exists: true})
	h2 := on("h2", listed{Exists: true})
	w := newWorld(t)
	w.group("plain", sharing(), "cache:/cache")
	w.own("theirs", "h1", "other", "db")
	w.expect(w.delete("data", h1, h2), "group db mounts")
	w.expect(w.delete("data", h2), "deleted on h2")
	w.expect(w.delete("data", on("h1", listed{Exists: true, Marked: true})), "deleted on h1")
	w.expect(w.delete("kept", on("h1", listed{Exists: true, Below: "data"})), "group db mounts")
	w.expect(w.delete("cache", h2), "group plain mounts")
	w.expect(w.delete("cache", on("h2", listed{Exists: true, Marked: true})), "deleted on h2")
	w.expect(w.delete("theirs", h1), "has no volume theirs")
	w.expect(w.delete("old", h1, h2), "sim/h1, sim/h2 may each have")
	w.expect(w.delete("old", h1, on("h2", listed{Failure: "down"})), "may each have")
	w.expect(w.delete("old", on("h1", listed{Exists: true, Mounted: true})), "a container mounts")

	w.moveUntil(autoscaling.MoveCopying, "data")
	w.expect(w.delete("data", h2), "is being moved")
	w.expect(w.cancel(), "<nil>")
	w.deleteGroup()
	w.expect(w.delete("data", on("h1", listed{Failure: "down"}), h2), "h1 does not respond")
	w.expect(w.delete("data", on("h1", listed{}), h2), "deleted on h1")
	if home := w.View().VolumeHome("sim", "data"); home != nil {
		t.Errorf("the record stays: %+v", home)
	}
}
