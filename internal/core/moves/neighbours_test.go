package moves_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

func publishedAt(address string) *autoscaling.Published {
	return &autoscaling.Published{SharedAddress: true, Endpoints: []autoscaling.Endpoint{{Port: 80, Address: address}}}
}

func TestAStopMixesNoPortsOfNamespaces(t *testing.T) {
	for address, isKept := range map[string]bool{"10.0.0.1:40001": false, "10.0.0.1:40002": true} {
		w := newSaving(t)
		w.editHost("h1", func(h *autoscaling.Host) { h.SharedAddress = true })
		db := *w.instances("db")[0]
		db.Published = publishedAt("10.0.0.1:40000")
		ended := &autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: "foreign", Provider: "sim"}, ID: "i-foreign", Host: "h1",
			State: autoscaling.Terminated, CreateTime: w.Now, EndTime: w.Now, Published: publishedAt("10.0.0.1:40001"),
		}
		w.Write(func(tx *fsm.Tx) {
			foreign := &autoscaling.Group{Meta: autoscaling.Meta{UID: "foreign", Namespace: "other", ID: "app"}}
			foreign.State = tx.Group(db.Group).State
			foreign.ServiceNames = []string{"app"}
			tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{UID: "n", ID: "other"}})
			tx.PutGroup(foreign)
			tx.PutInstance(ended)
			tx.PutInstance(&db)
		})
		saved := []backups.Volume{w.volume("data")}
		w.Write(func(tx *fsm.Tx) {
			run := backups.Run{Group: db.Group, ID: backups.Start(tx, saved, "", false).ID}
			w.expect(run.Stop(tx), "<nil>")
			machine := reports.Machine{Group: db.Group, Instance: db.ID, Addresses: db.Addresses}
			reports.RecordMachineParked(tx, machine)
			w.expect(run.Resume(tx, saved), "<nil>")
			lifecycle.EndBackupStop(tx, tx.Instance(db.Group, db.ID))
			machine.Published = publishedAt(address)
			reports.RecordMachineRunning(tx, machine)
		})
		if i := w.View().Instance(db.Group, db.ID); (i.State == autoscaling.InService) != isKept {
			t.Errorf("at %s, the instance is %s", address, i.State)
		}
		launch := *ended
		w.expect(assess.TakenPorts(w.View().Reader, &launch), "[40000 40001")
		launch.CreateTime = w.Now.Add(time.Hour)
		w.expect(len(assess.TakenPorts(w.View().Reader, &launch)), "1")
	}
}

func TestARivalIsToldOfAReservation(t *testing.T) {
	w := newSaving(t)
	w.group("rival", func(s *autoscaling.GroupSpec) { s.Desired = 0 })
	w.editHost("h1", func(h *autoscaling.Host) { h.Cordoned = true })
	w.editHost("h2", func(h *autoscaling.Host) { h.Capacity.MemoryMiB = 1000 })
	w.editGroup(func(g *autoscaling.Group) {
		g.Reservation = &autoscaling.Reservation{Provider: "sim", Host: "h2", MemoryMiB: 1000}
	})
	for namespace, want := range map[string]string{"default": "group: db;", "other": "group;"} {
		rival := *w.Group("rival")
		version := *assess.ConfigurationOf(w.View().Reader, &rival)
		version.Template.MemoryMiB = 100
		rival.Namespace = namespace
		why := admission.JobStart(w.View().Reader, rival, &version, nil, w.Now).LackOfRoom().Note()
		w.expect(why, "host h2 keeps room for the next instance of an exclusive "+want)
	}
}
