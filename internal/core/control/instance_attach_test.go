package control_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func TestARestrictedMachineIsAttachedOnlyIfTheStateKnowsItAsOurs(t *testing.T) {
	const lost = "i-000000000000000ff"
	for name, c := range map[string]struct {
		released *autoscaling.Released
		orphan   *autoscaling.Orphan
		want     autoscaling.Reason
	}{
		"of another program":            {want: autoscaling.PermissionDenied},
		"released in the namespace":     {released: &autoscaling.Released{Provider: "sim", Namespace: "default", GroupID: "api"}},
		"released in another namespace": {released: &autoscaling.Released{Provider: "sim", Namespace: "bank"}, want: autoscaling.PermissionDenied},
		"released at another provider":  {released: &autoscaling.Released{Provider: "vms", Namespace: "default"}, want: autoscaling.PermissionDenied},
		"unknown to a restored state":   {orphan: &autoscaling.Orphan{}},
		"to be removed":                 {orphan: &autoscaling.Orphan{RemoveAfter: 1}, want: autoscaling.InUse},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := members(t, nil)
			m := assess.MachineStatus{ID: "c1", Running: true, Addresses: []string{"10.9.0.2"}, Restricted: true}
			w.Write(func(tx *fsm.Tx) {
				if c.released != nil {
					c.released.MachineID = m.ID
					tx.PutReleased(c.released)
				}
				if c.orphan != nil {
					m.Cluster, m.Instance = string(tx.Cluster().ID), lost
					c.orphan.Provider, c.orphan.Instance, c.orphan.MachineID = "sim", lost, m.ID
					tx.PutOrphan(c.orphan)
				}
			})
			w.Platform.Machines["sim/database"] = m
			var a *autoscaling.Activity
			w.MustDo(func(tx *fsm.Tx) (err error) {
				a, err = w.Ops.AttachInstances(tx, control.AttachInstancesRequest{Group: web, MachineIDs: []string{"database"}})
				return err
			})
			if desired := w.Group("web").Desired; a.Reason != c.want || (desired == 4) != (c.want == "") {
				t.Errorf("%s %s, desired %d: want the reason %q", a.Reason, a.Message, desired, c.want)
			}
			if c.want == autoscaling.PermissionDenied && !strings.Contains(a.Message.String(), "attach.names") {
				t.Errorf("the refusal does not name the setting: %s", a.Message)
			}
		})
	}
}
