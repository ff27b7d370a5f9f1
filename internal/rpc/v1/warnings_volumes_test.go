package v1_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// startDatabase returns a cluster whose exclusive group db runs with volume old on h1.
func startDatabase(t *testing.T) *rpctest.Cluster {
	c := rpctest.Start(t, 1)
	c.AddHosts()
	expect := restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=db",
		`{"provider": "sim", "providerConfig": {"volumes": ["old:/data"]}}`, "<200>")
	expect("POST ~/groups?groupId=db",
		`{"minSize": 1, "maxSize": 1, "exclusive": true, "configuration": {"name": "db"}}`, "<200>")
	c.Drive()
	recordMount(c, "old", "h1", autoscaling.VolumeMount{Namespace: "default", Group: "db", Path: "/data"})
	return c
}

func recordMount(c *rpctest.Cluster, volume, host string, mount autoscaling.VolumeMount) {
	c.Do(func(tx *fsm.Tx) error {
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: volume, Host: host, Mount: mount})
		return nil
	})
}

func TestARefreshAndARollbackNameTheVolumeThatTheyLeave(t *testing.T) {
	c := startDatabase(t)
	expect := restChecker(t, c.Nodes[0])
	const leavesOld, leavesNew = "no longer mounts volume old", "no longer mounts volume new"
	expect("POST ~/groups/db:refresh", `{"all": true, "validateOnly": true}`, "<200>", "!no longer")
	expect("PATCH ~/configurations/db", `{"providerConfig": {"volumes": ["new:/data"]}}`, leavesOld)
	expect("POST ~/groups/db:refresh", `{"all": true}`, "<200>", leavesOld)
	recordMount(c, "new", "h1", autoscaling.VolumeMount{Namespace: "default", Group: "db", Path: "/data"})
	expect("POST ~/groups/db:rollback", `{"validateOnly": true}`, "<200>", leavesNew, "!"+leavesOld)
	expect("POST ~/groups/db:rollback", "{}", "<200>", leavesNew, "!"+leavesOld)
}

func TestEachChangeOfVersionNamesTheSharedVolumeThatItLeaves(t *testing.T) {
	c := startDatabase(t)
	expect := restChecker(t, c.Nodes[0])
	const leaves = "group web no longer mounts volume uploads; the data stays on host h1"
	const mounted, unmounted = `{"providerConfig": {"volumes": ["uploads:/data"]}}`, `{"providerConfig": {"volumes": []}}`
	settle := func() {
		for range 10 {
			c.Decide()
			c.Drive()
		}
	}
	expect("POST ~/configurations?configurationId=web", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=web", `{"maxSize": 2, "desiredCapacity": 1, "sharedVolumes": ["uploads"], `+
		`"configuration": {"name": "web"}}`, "<200>")
	settle()
	expect("PATCH ~/configurations/web", mounted, "<200>", "!no longer")
	expect("POST ~/groups/web:refresh", "{}", "<200>", "!no longer")
	settle()
	c.Do(func(tx *fsm.Tx) error { // the engines record no mount for a group that is not exclusive
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "uploads", Host: "h1", Namespace: "default"})
		return nil
	})
	expect("POST ~/groups/web:rollback", `{"validateOnly": true}`, "<200>", leaves)
	expect("PATCH ~/configurations/web?validateOnly=true", unmounted, "<200>", leaves)
	expect("PATCH ~/configurations/web?validateOnly=true", `{"providerConfig": {"volumes": ["new:/data"]}}`, leaves)
	expect("PATCH ~/configurations/web?validateOnly=true", `{"env": {"A": "1"}}`, "<200>", "!no longer")
	expect("POST ~/groups/web:rollback", "{}", "<200>", leaves)
}

func TestARollbackWarnsOfFurtherWriters(t *testing.T) {
	c := startDatabase(t)
	expect := restChecker(t, c.Nodes[0])
	const twoWriters = "a deploy runs two writers"
	expect("PATCH ~/configurations/db", `{"providerConfig": {"volumes": []}}`, "<200>")
	expect("POST ~/groups/db:refresh", `{"all": true}`, "<200>", "!"+twoWriters)
	c.Drive()
	expect("PATCH ~/groups/db", `{"exclusive": false, "maxSize": 3}`, "<200>", "!"+twoWriters)
	expect("POST ~/groups/db:rollback", "{}", "<200>", twoWriters)
}

func TestAVersionWithVolumesOnTwoHostsIsToldTheMove(t *testing.T) {
	c := startDatabase(t)
	expect := restChecker(t, c.Nodes[0])
	recordMount(c, "near", "h1", autoscaling.VolumeMount{Namespace: "default", Group: "gone", Path: "/near"})
	recordMount(c, "uploads", "h2", autoscaling.VolumeMount{Namespace: "default", Group: "gone", Path: "/far"})
	recordMount(c, "theirs", "h2", autoscaling.VolumeMount{Namespace: "other", Group: "gone", Path: "/far"})
	for volume, want := range map[string]string{
		"near":    "!cannot start",
		"new":     "!cannot start",
		"theirs":  "!cannot start",
		"uploads": "asctl volume move old --host h2",
	} {
		expect("PATCH ~/configurations/db", `{"providerConfig": {"volumes": ["old:/data", "`+volume+`:/more"]}}`, want)
	}
}
