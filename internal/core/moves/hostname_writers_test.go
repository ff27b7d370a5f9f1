package moves_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func (w *saving) hostname(group string) string {
	r := w.View().Reader
	return storage.Hostname(r, w.Group(group), assess.ConfigurationOf(r, w.Group(group)))
}

const asksForHostname = "set its `hostname`"

func (w *saving) hostnameDoubt(group string) string {
	r := w.View().Reader
	return storage.HostnameDoubt(r, w.Group(group), assess.ConfigurationOf(r, w.Group(group))).String()
}

func (w *saving) configureHostname(group, name string, volumes ...string) {
	config, _ := json.Marshal(map[string]any{"volumes": volumes, "hostname": name})
	g := *w.Group(group)
	for n := 0; w.View().ConfigurationByID("default", g.Configuration.ID) != nil; n++ {
		g.Configuration.ID = fmt.Sprint(group, n)
	}
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: g.Configuration.ID},
			Template: autoscaling.Template{Provider: "sim", ProviderConfig: config},
		})
		tx.PutGroup(&g)
		return err
	})
	w.Drive()
}

// addWriter starts an exclusive group that shares the volume logs, with a host name that tells the group.
func (w *saving) addWriter(id string, more ...string) {
	w.group(id, exclusively(nil, "logs"), append(more, "logs:/logs")...)
	w.nameMachine(id, "of-"+id)
}

func (w *saving) renameWriter(from, to string) {
	w.deleteGroupNamed(from)
	w.addWriter(to)
}

func (w *saving) restoreLogs() {
	w.expect(w.restore(plainly, "logs"), "<nil>")
	w.finishRestore()
	w.Drive()
}

func newWithTwoWriters(t *testing.T) *saving {
	w := newSaving(t)
	w.addWriter("broker")
	w.addWriter("worker")
	return w
}

func TestARenamedWriterDoesNotGetTheHostnameOfOneThatLeftBefore(t *testing.T) {
	w := newWithTwoWriters(t)
	w.save("logs")
	w.deleteGroupNamed("worker")
	w.Advance(time.Minute)
	w.renameWriter("broker", "queue")
	w.expect(w.hostname("queue"), "of-broker")
	w.restoreLogs()
	w.expect(w.hostname("queue"), "of-broker")
}

func TestANewClusterAsksWhichWriterARenamedOneWas(t *testing.T) {
	w := newWithTwoWriters(t)
	w.deleteGroupNamed("worker")
	w.save("logs")
	w = w.nextCluster()
	w.group("queue", idle(), "logs:/logs")
	w.restoreLogs()
	w.expect(w.hostnameDoubt("queue"), asksForHostname)
	w.configureHostname("queue", "of-broker", "logs:/logs")
	w.expect(w.hostname("queue"), "of-broker")
}

func TestAWriterThatIsRenamedBackKeepsItsLastHostname(t *testing.T) {
	w := newSaving(t)
	w.addWriter("broker")
	w.renameWriter("broker", "queue")
	w.save("logs")
	w.catalog[0].Hostnames = "queue/production"
	w.restoreLogs()
	w.renameWriter("queue", "broker")
	w.expect(w.hostname("broker"), "production")
}

func TestABackupFromBeforeARenameGivesNoOtherWriterItsHostname(t *testing.T) {
	w := newSaving(t)
	w.addWriter("broker")
	w.save("logs")
	w.renameWriter("broker", "queue")
	w.addWriter("agent")
	w.restoreLogs()
	w.expect(fmt.Sprintln(w.hostname("queue"), w.hostname("agent")), "of-broker of-agent")
}

func TestTheBackupOfADeletedWriterRenamesNoGroupWithItsOwnVolume(t *testing.T) {
	w := newSaving(t)
	w.addWriter("worker")
	w.save("logs")
	w.addWriter("broker", "queues:/queues")
	w.deleteGroupNamed("worker")
	w.restoreLogs()
	w.expect(w.hostname("broker"), "of-broker")
}

func TestAKeptVolumeInASharedOneBringsNoHostnameOfAnotherWriter(t *testing.T) {
	w := newWithTwoWriters(t)
	w.keep("rows", "h1", autoscaling.VolumeMount{Namespace: "default", Group: "broker", Path: "/logs/rows"},
		func(home *autoscaling.VolumeHome) {
			in("logs")(home)
			home.Hostnames = "worker/of-worker"
		})
	w.expect(w.hostname("broker"), "of-broker")
	w.save("logs")
	w.restoreLogs()
	w.expect(w.hostname("broker"), "of-broker")
}

func TestTwoRenamesInOneEditSwapNoHostnames(t *testing.T) {
	w := newWithTwoWriters(t)
	w.deleteGroupNamed("broker")
	w.deleteGroupNamed("worker")
	w.group("queue", idle("logs"), "logs:/logs")
	w.expect(w.hostnameDoubt("queue"), asksForHostname)
}

func TestARestoreAsksWhichOfTheRunningWritersHadWhichName(t *testing.T) {
	w := newWithTwoWriters(t)
	w.save("logs")
	w.catalog[0].Hostnames = "queue/one agent/two"
	w.expect(w.restore(plainly, "logs"), "[/logs=logs0 group broker keeps its host name")
	w.configureHostname("broker", "two", "logs:/logs")
	w.restoreLogs()
	w.expect(fmt.Sprintln(w.hostname("broker"), w.hostname("worker")), "two one")
}
