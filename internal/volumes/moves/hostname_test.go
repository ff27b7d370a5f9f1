package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/volumes/inspect"
)

func TestASharedVolumeBringsNoHostnameOfAnotherWriter(t *testing.T) {
	writesLogs := exclusively(nil, "logs")
	w := newSaving(t)
	w.group("broker", writesLogs, "aa:/a", "logs:/logs")
	w.save("aa")
	w.catalog[0].Hostname = "rabbit"
	w.catalog[1].Hostname = "worker"
	restore := func(names ...string) {
		w.expect(w.restore(plainly, names...), "<nil>")
		w.finishRestore()
		w.Drive()
		if got := w.volume("aa").Home.Hostname; got != "rabbit" {
			t.Errorf("after a restore of %v, the broker has the host name %q", names, got)
		}
	}
	restore("aa", "logs") // as in a new cluster, before the other writer is applied
	w.group("worker", writesLogs, "logs:/logs")
	restore("logs")
}

func TestADumpIsLoadedUnderTheHostnameOfItsBackup(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(&autoscaling.BackupPolicy{Dump: []string{"export"}, Restore: []string{"import"}})
	w.save("data")
	w.catalog[0].Hostname = "rabbit"
	w.expect(w.restore(plainly, "data"), "<nil>")
	volumes, _ := inspect.RestoredVolumes(w.View().Reader, w.move(), nil, w.Now)
	w.expect(volumes[0].Writer.Hostname, "rabbit")
}
