package moves_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

// world has the hosts h1 and h2, and on h1 the exclusive group db with the volume data.
type world struct {
	*controltest.World
	t  *testing.T
	id autoscaling.ActivityID // of the last move
}

func newWorld(t *testing.T) *world {
	w := &world{World: controltest.New(), t: t}
	w.Write(func(tx *fsm.Tx) {
		for _, id := range []string{"h1", "h2"} {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: id, Store: "store-" + id})
		}
	})
	w.group("db", func(s *autoscaling.GroupSpec) { s.Exclusive = true }, "data:/data")
	return w
}

// group runs an instance on h1.
func (w *world) group(id string, edit func(*autoscaling.GroupSpec), volumes ...string) {
	config, _ := json.Marshal(map[string]any{"volumes": volumes})
	spec := autoscaling.DefaultGroupSpec()
	spec.Max = 1
	spec.Desired = 1
	spec.Configuration.ID = id
	for w.View().ConfigurationByID("default", spec.Configuration.ID) != nil { // that of a deleted group
		spec.Configuration.ID += "-next"
	}
	edit(&spec)
	w.editHost("h2", func(h *autoscaling.Host) { h.Cordoned = true })
	defer w.editHost("h2", func(h *autoscaling.Host) { h.Cordoned = false })
	w.MustDo(func(tx *fsm.Tx) error {
		meta := control.NewMeta{ID: id}
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: spec.Configuration.ID},
			Template: autoscaling.Template{Provider: "sim", ProviderConfig: config},
		})
		if err == nil {
			request := control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec, DesiredNamed: true}
			_, err = w.Ops.CreateGroup(tx, request)
		}
		return err
	})
	w.Drive()
}

func sharing(volumes ...string) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) { s.SharedVolumes = volumes }
}

func (w *world) editHost(id string, edit func(*autoscaling.Host)) {
	h := *w.View().Host("sim", id)
	h.UpdateTime = w.Now
	edit(&h)
	w.Write(func(tx *fsm.Tx) { tx.PutHost(&h) })
}

func (w *world) editGroup(edit func(*autoscaling.Group)) {
	g := *w.Group("db")
	edit(&g)
	w.Write(func(tx *fsm.Tx) { tx.PutGroup(&g) })
}

func (w *world) own(volume, host, namespace, group string) {
	owner := &autoscaling.VolumeOwner{Provider: "sim", Name: volume, Host: host, Namespace: namespace, Group: group}
	w.Write(func(tx *fsm.Tx) { tx.PutVolumeOwner(owner) })
}

func (w *world) deleteGroup() *autoscaling.Activity { return w.deleteGroupNamed("db") }

func (w *world) deleteGroupNamed(id string) (a *autoscaling.Activity) {
	w.MustDo(func(tx *fsm.Tx) (err error) {
		name := control.GroupName{Namespace: "default", ID: id}
		a, err = w.Ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: name, Force: true})
		return err
	})
	w.Drive()
	return a
}

func request(volume, host string) control.VolumeRequest {
	return control.VolumeRequest{Namespace: "default", Volume: volume, Host: host}
}

func (w *world) tryMove(req control.VolumeRequest) error {
	return w.Do(func(tx *fsm.Tx) error {
		a, err := w.Ops.MoveVolume(tx, req)
		if err == nil {
			w.id = a.ID
		}
		return err
	})
}

func (w *world) cancel() error {
	return w.Do(func(tx *fsm.Tx) error {
		_, err := w.Ops.CancelVolumeMove(tx, request("data", ""))
		return err
	})
}

func (w *world) move() *moves.Move { return moves.Find(w.View().Reader, w.id) }

func (w *world) report(r moves.Report) { w.Write(func(tx *fsm.Tx) { w.move().Advance(tx, r) }) }

// moveUntil begins to move the first of the volumes to h2.
func (w *world) moveUntil(phase autoscaling.MovePhase, volumes ...string) {
	w.t.Helper()
	w.expect(w.tryMove(request(volumes[0], "h2")), "<nil>")
	for _, r := range []moves.Report{
		moves.Checked(moves.Content{Volumes: volumes, SizeBytes: 8 << 20}), nil, moves.Copied, moves.Failed("broken", true),
	} {
		if w.move().Phase != phase {
			w.Drive()
			w.report(r)
		}
	}
	w.expect(w.move().Phase, string(phase))
}

func (w *world) instances(group string) []*autoscaling.Instance {
	return slices.Collect(w.View().Instances(w.Group(group).UID))
}

// outcome has the status of the move, the hosts of the group's instances, the cleanups, and the message.
func (w *world) outcome(group string) string {
	w.Drive()
	var hosts, cleanups []string
	for _, i := range w.instances(group) {
		hosts = append(hosts, i.Host)
	}
	for _, owner := range moves.Cleanups(w.View().Reader) {
		cleanups = append(cleanups, string(owner.Cleanup), owner.Host)
	}
	a := w.View().Activity(w.id)
	return fmt.Sprintln(a.Status, hosts, cleanups, a.Message)
}

func (w *world) expect(got any, want string) {
	w.t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		w.t.Fatalf("got %v, want %q", got, want)
	}
}
