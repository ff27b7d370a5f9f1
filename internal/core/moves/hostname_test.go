package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/inspect"
)

func TestASharedVolumeBringsNoHostnameOfAnotherWriter(t *testing.T) {
	writesLogs := exclusively(nil, "logs")
	w := newSaving(t)
	w.group("broker", writesLogs, "aa:/a", "logs:/logs")
	w.save("aa")
	w.catalog[0].Hostnames = "broker/rabbit"
	w.catalog[1].Hostnames = "worker/worker broker/other"
	restore := func(names ...string) {
		w.expect(w.restore(plainly, names...), "<nil>")
		w.finishRestore()
		w.Drive()
		if got := w.volume("aa").Home.Hostnames.Of("broker"); got != "rabbit" {
			t.Errorf("after a restore of %v, the broker has the host name %q", names, got)
		}
	}
	restore("aa", "logs") // as in a new cluster, before the other writer is applied
	w.group("worker", writesLogs, "logs:/logs")
	restore("logs")
}

func TestEachWriterOfASharedVolumeKeepsItsHostname(t *testing.T) {
	w := newSaving(t)
	w.group("broker", exclusively(nil, "logs"), "logs:/logs")
	w.group("worker", exclusively(nil, "logs"), "logs:/logs")
	hostnames := func() (broker, worker string) {
		r := w.View().Reader
		names := map[string]string{}
		for g := range r.Groups(w.volume("logs").Home.Namespace) {
			names[g.ID] = storage.Hostname(r, g, assess.ConfigurationOf(r, g))
		}
		return names["broker"], names["worker"]
	}
	if broker, worker := hostnames(); broker == "" || worker == "" {
		t.Fatalf("the successors get the host names %q and %q", broker, worker)
	}
	w.save("logs")
	w.catalog[0].Hostnames = "worker/one broker/two"
	w.expect(w.restore(plainly, "logs"), "<nil>")
	w.finishRestore()
	w.Drive()
	if broker, worker := hostnames(); broker != "two" || worker != "one" {
		t.Errorf("after a restore, the host names are %q and %q", broker, worker)
	}
	w.group("third", exclusively(nil, "logs"), "logs:/logs")
	if all := w.volume("logs").Home.Hostnames; len(all.Names()) != 3 {
		t.Errorf("three writers have the host names %q", all)
	}
}

func TestADumpIsLoadedUnderTheHostnameOfItsBackup(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(&autoscaling.BackupPolicy{Dump: []string{"export"}, Restore: []string{"import"}})
	w.save("data")
	w.catalog[0].Hostnames = "broker/rabbit"
	w.expect(w.restore(plainly, "data"), "<nil>")
	volumes, _ := inspect.RestoredVolumes(w.View().Reader, w.move(), nil, w.Now)
	w.expect(volumes[0].Writer.Hostname, "rabbit")
	w.group("rabbit", func(g *autoscaling.GroupSpec) { g.ServiceNames = []string{"rabbit"} })
	volumes, _ = inspect.RestoredVolumes(w.View().Reader, w.move(), nil, w.Now)
	w.expect(volumes[0].Writer.Hostname, "rabbit-0")
}
