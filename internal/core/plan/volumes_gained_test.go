package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

func TestADeployWarnsOfAVolumeThatGoesWithTheInstance(t *testing.T) {
	w := newVolumeWorld(t, 1, map[string]int{})
	deploy := func(image, expectation string) {
		w.play("default/site keep-image image=" + image)
		w.do("resolve the tag", func(tx *fsm.Tx) error {
			g := tx.GroupByID("default", "site")
			v, _ := assess.NamedVersion(tx.Reader, g)
			lifecycle.PinImage(tx, g.UID, v, g.PinOf(v.Digest), "")
			return nil
		})
		w.play("3m;" + expectation)
	}
	deploy("v1", "? site serves 1")
	deploy("v2", "- declares VOLUME")
	deploy("pg1", "? refresh SUCCESSFUL, warning: the image declares VOLUME /data")

	r := w.view().Reader
	remarks := map[autoscaling.InstanceID]explain.Remark{}
	for i := range r.Instances(r.GroupByID("default", "site").UID) {
		remarks[i.ID] = explain.Remark{Unnamed: []explain.UnnamedVolume{{Name: "unnamed", Path: declaredPath}}}
	}
	found := explain.ContainerFindings(r, r.Groups("default"), remarks)
	if len(found) != 1 || found[0].Kind != explain.KindVolumeUnnamed {
		t.Errorf("doctor finds %+v", found)
	}
}

func TestAGainedVolumeHasTheHostnameOfItsFirstWriter(t *testing.T) {
	w := newVolumeWorld(t, 1, map[string]int{})
	w.play("default/db exclusive; 1m; default/db image=pg1; 3m; ? db has kept-1")
	want := storage.LastServed(w.view().Reader, w.view().GroupByID("default", "db")).MachineID
	if got := w.view().VolumeHome("sim", "kept-1").Hostnames.Of("db"); got != want {
		t.Errorf("the volume has the host name %q, want %q", got, want)
	}
}

func TestAGainedNamedVolumeHasTheHostnameOfItsFirstWriter(t *testing.T) {
	w := newVolumeWorld(t, 1, map[string]int{})
	w.play("label h0 h0; default/db exclusive on=h0; 1m")
	volume := hostVolume{"h0", "data"}
	w.check = func() {
		if w.disks.creators[volume] != "" { // an engine reports the first mount at a path before its container starts
			w.disks.kept.last[volume] = groupPath{"namespaces/default/groups/db", declaredPath}
		}
	}
	w.play("default/db mount=data; 3m")
	if got := w.view().VolumeHome("sim", "data").Hostnames.Of("db"); got != w.hostnameOf("db") {
		t.Errorf("the volume has the host name %q, want %q", got, w.hostnameOf("db"))
	}
}
