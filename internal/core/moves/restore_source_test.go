package moves_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
)

func fromCluster(id string) (req control.RestoreVolumesRequest) {
	req.Choice.Cluster = id
	return req
}

func TestAPlainRestoreStopsAtANearlyEmptyBackup(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.save("data")
	w.catalog[0].SizeBytes = 900 << 10
	w.catalog[1].Accepted = true // as each backup of a Redis
	const command = "asctl -n default volume restore data --wait --at "
	choices := fmt.Sprint("earlier one: ", command, w.catalog[0].Time, "\n  to restore the newest one: ", command, w.catalog[1].Time)
	w.expect(w.restore(plainly, "data"), choices)
	w.expect(w.restore(control.RestoreVolumesRequest{To: "default/data"}, "data"), "--to default/data --at")

	var missing control.RestoreVolumesRequest
	missing.Listings = backups.Listings{{Provider: "sim", Host: "h1"}, {Provider: "sim", Host: "h2"}}
	w.expect(w.restore(missing), choices+"\n  then repeat")
	missing.Choice.NotAfter = w.catalog[1].Time
	w.expect(w.restore(missing, "data"), "[/data=data1] <nil>")
	w.finishRestore()
	w.Drive()
	w.expect(w.restore(w.atFirstBackup(), "data"), "[/data=data0] <nil>")
}

func TestADrillIsNotRestoredUnasked(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.save("data")
	w.catalog[0].Cluster = "real"
	w.catalog[1].Cluster = "drill"
	w.expect(w.restore(plainly, "data"), "choose one with --from-cluster: drill")
	w.expect(w.restore(fromCluster("real"), "data"), "[/data=data0] <nil>")
}

func TestASuccessorRestoresItsOwnBackupsUnasked(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.catalog[0].Cluster = "lost"
	w.save("data")
	w.expect(w.restore(plainly, "data"), "[/data=data1] <nil>")
	w.finishRestore()
	w.Drive()
	w.expect(w.restore(w.atFirstBackup(), "data"), "[/data=data0] <nil>")
}

func TestAKeptVolumeComesFromThePredecessorUnlessItsSuccessorHasDroppedIt(t *testing.T) {
	for isDropped, want := range map[bool]string{false: "[/data=data2 /data/rows=rows1", true: "[/data=data2"} {
		w := newSaving(t)
		w.keepIn("data", "db", "/data/rows")
		w.save("data")
		if isDropped {
			w.deleteVolume("rows")
		}
		w.save("data")
		w.catalog = w.catalog[:3]
		w.catalog[0].Cluster = "first"
		w.catalog[1].Cluster = "first"
		w.catalog[2].Cluster = "second"
		w = w.nextCluster()
		if isDropped {
			want += "]"
		}
		w.expect(w.restore(fromCluster("second-earlier"), "data"), want)
	}
}
