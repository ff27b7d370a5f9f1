package moves_test

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
)

func (w *saving) hostname(group string) string {
	r := w.View().Reader
	return lifecycle.Hostname(r, w.Group(group), lifecycle.ConfigurationOf(r, w.Group(group)))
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
	w.renameWriter("broker", "queue")
	w.expect(w.hostname("queue"), "of-broker")
	w.restoreLogs()
	w.expect(w.hostname("queue"), "of-broker")
}

func TestANewClusterGivesARenamedWriterTheHostnameOfTheLastOne(t *testing.T) {
	w := newWithTwoWriters(t)
	w.deleteGroupNamed("worker")
	w.save("logs")
	w = w.nextCluster()
	w.group("queue", idle(), "logs:/logs")
	w.restoreLogs()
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
