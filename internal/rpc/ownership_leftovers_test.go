package rpc_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const (
	production = "editor@default"
	withDB     = `configuration {name: "db"} `
)

// newTenantsOnTwoHosts has the hosts a and b, and in each namespace a configuration db that writes the volume data.
func newTenantsOnTwoHosts(t *testing.T) *tenants {
	w := newTenants(t, withAuth)
	w.cluster.Do(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "a", Zone: "a"})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "b", Zone: "b"})
		return nil
	})
	w.configuration(production, "default/db", mounting(true), accepted)
	w.configuration(staging, "staging/db", mounting(true), accepted)
	return w
}

// leaveVolume records what the group default/db leaves on host a when it is deleted.
func (w *tenants) leaveVolume() {
	w.cluster.Do(func(tx *fsm.Tx) error {
		tx.PutVolumeOwner(&autoscaling.VolumeOwner{
			Provider: "sim", Name: "data", Host: "a", Namespace: "default", Group: "db",
		})
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "data", Host: "a"})
		return nil
	})
}

func TestAVolumeOfADeletedGroupIsRefusedOnlyToGroupsThatItWouldBind(t *testing.T) {
	const exclusive = "exclusive: true max_size: 1"
	release := func(tx *fsm.Tx) {
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "data", Host: "a", Released: true})
	}
	for name, test := range map[string]struct {
		settings string
		writes   bool
		change   func(*fsm.Tx)
		want     string
	}{
		"exclusive":           {exclusive, true, nil, takesVolume},
		"it lists it":         {`shared_volumes: "data"`, false, nil, takesVolume},
		"ordinary":            {"", true, nil, accepted},
		"an exclusive reader": {exclusive, false, nil, accepted},
		"released":            {exclusive, true, release, accepted},
		"deleted":             {exclusive, true, func(tx *fsm.Tx) { tx.DeleteVolumeHome("sim", "data") }, accepted},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTenantsOnTwoHosts(t)
			w.configuration(staging, "staging/db", mounting(test.writes), accepted)
			w.leaveVolume()
			if test.change != nil {
				w.cluster.Do(func(tx *fsm.Tx) error {
					test.change(tx)
					return nil
				})
			}
			w.group(staging, "staging/db", withDB+test.settings, test.want)
		})
	}
}

func TestOwnersAreNotKeptFromAVolumeByWhoMayNotMountIt(t *testing.T) {
	for name, test := range map[string]struct{ rival, group, want string }{
		"on any host":        {"", "default/db", accepted},
		"on its host":        {`zones {zone: "a"}`, "default/db", accepted},
		"it lists it":        {`shared_volumes: "data"`, "default/db", accepted},
		"under another name": {"", "default/database", accepted},
		"it has its own":     {`zones {zone: "b"}`, "default/db", takesVolume},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTenantsOnTwoHosts(t)
			w.group(staging, "staging/db", withDB+test.rival, accepted)
			w.leaveVolume()
			w.group(production, test.group, withDB, test.want)
		})
	}
}
