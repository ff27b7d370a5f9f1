package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

func sizedType(name string) autoscaling.MachineType {
	return autoscaling.MachineType{Name: name, Zone: "fsn1", CPUMillis: 2000, MemoryMiB: 4000, HourlyPrice: 0.05}
}

func offer(w *controltest.World, types ...autoscaling.MachineType) {
	w.Write(func(tx *fsm.Tx) {
		reports.RecordCatalog(tx, "cloud", autoscaling.Catalog{Currency: "EUR", Types: types})
	})
}

// newTypedHostWorld has a host group with the types old and new, whose provider has not told its catalog yet.
func newTypedHostWorld() *controltest.World {
	w := controltest.New()
	w.Platform.Compute["cloud"] = nil
	w.MustDo(func(tx *fsm.Tx) error {
		reports.RecordTakesHosts(tx, "sim", true)
		reports.RecordProviderStore(tx, "cloud", "store")
		types := []autoscaling.InstanceType{{Type: "old", Weight: 1}, {Type: "new", Weight: 1}}
		meta := control.NewMeta{ID: "hosts"}
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: meta, Template: autoscaling.Template{Provider: "cloud", InstanceTypes: types},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Configuration.ID, spec.HostGroup = 3, "hosts", &autoscaling.HostGroup{Provider: "sim"}
		_, err = w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec})
		return err
	})
	return w
}

func problemsOf(w *controltest.World, kind string) (problems string) {
	for _, f := range Findings(w.View().Reader, "", w.Now) {
		if f.Kind == kind {
			problems += f.Problem + " " + f.Command
		}
	}
	return problems
}

func TestSizesAreNotMissedBeforeTheCatalogIsRead(t *testing.T) {
	w := newTypedHostWorld()
	if got := HostWarning(w.View().Reader, w.Group("hosts")) + problemsOf(w, KindTypeNotOffered); got != "" {
		t.Errorf("before the catalog: %s", got)
	}
	offer(w, sizedType("other"))
	if got := HostWarning(w.View().Reader, w.Group("hosts")); !strings.Contains(got, "not known") {
		t.Errorf("with a catalog that lacks the types: %q", got)
	}
}

func TestAMachineKeepsTheSizeOfARetiredType(t *testing.T) {
	onlyPriced := autoscaling.MachineType{Name: "old", HourlyPrice: 0.05}
	for _, later := range [][]autoscaling.MachineType{{sizedType("new")}, {sizedType("new"), onlyPriced}} {
		w := newTypedHostWorld()
		offer(w, sizedType("new"), sizedType("old"))
		w.Write(func(tx *fsm.Tx) {
			g := *tx.HostGroup("sim")
			g.Min, g.Desired = 1, 1
			tx.PutGroup(&g)
		})
		launched := func() []*autoscaling.Instance { return slices.Collect(w.View().Instances(w.Group("hosts").UID)) }
		for range 20 {
			if all := launched(); len(all) == 0 {
				w.Write(func(tx *fsm.Tx) { lifecycle.BuyHosts(tx, *tx.HostGroup("sim"), purchaseOf("old")) })
			} else if !assess.AwaitsJoin(w.Group("hosts"), all[0]) {
				w.Step()
			}
		}
		offer(w, later...)
		recorded := w.View().Catalog("cloud")
		if offer(w, later...); !recorded.Equal(w.View().Catalog("cloud")) {
			t.Errorf("the catalog does not settle: %v, then %v", recorded, w.View().Catalog("cloud"))
		}

		i := launched()[0]
		w.Write(func(tx *fsm.Tx) { reports.RecordHostJoin(tx, reports.HostJoin{Group: i.Group, Instance: i.ID}) })
		if h := w.View().Host("sim", string(i.ID)); h == nil || h.Capacity.CPUMillis != 2000 || recorded.HourlyPrice(i) != 0.05 {
			t.Errorf("the host of type %s is %+v, at %g", i.InstanceType, h, recorded.HourlyPrice(i))
		}
		if offers := admission.MarketOf(w.View().Reader, w.Group("hosts"), w.Now).Offers; len(offers) != 1 || offers[0].Type != "new" {
			t.Errorf("offers: %v", offers)
		}
		if got := problemsOf(w, KindTypeNotOffered); !strings.Contains(got, "retired instance type old") {
			t.Errorf("doctor says %q", got)
		}
		if offer(w, sizedType("new"), sizedType("old")); problemsOf(w, KindTypeNotOffered) != "" {
			t.Error("a type that is back is still retired")
		}
	}
}

func TestAnUnrecordedMachineThatIsAHostIsEmptiedFirst(t *testing.T) {
	w := newTypedHostWorld()
	offer(w, sizedType("old"))
	w.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "i-1"})
		reports.RecordOrphan(tx, autoscaling.Orphan{Provider: "cloud", Instance: "i-1", MachineID: "17", InstanceType: "old"})
	})
	got := problemsOf(w, KindMachineUnrecorded)
	if !strings.Contains(got, "0.05 EUR an hour") || !strings.HasSuffix(got, "asctl host remove sim/i-1") {
		t.Errorf("doctor says %q", got)
	}
}

func TestManyMachinesAreCountedInFull(t *testing.T) {
	w := newTypedHostWorld()
	offer(w, sizedType("old"))
	var machines []autoscaling.Orphan
	for n := range maxMachinesNamed + 3 {
		machines = append(machines, autoscaling.Orphan{MachineID: fmt.Sprint(n), InstanceType: "old"})
	}
	got := describeMachines(w.View().Reader, "cloud", machines)
	if !strings.Contains(got, "103 machines, for 5.15 EUR an hour") || !strings.HasSuffix(got, "and 3 more") {
		t.Error(got)
	}
}

func purchaseOf(instanceType string) []hostplan.Purchase {
	p := hostplan.Purchase{For: &hostplan.Workload{}}
	p.Zone, p.Type = autoscaling.DefaultZone, instanceType
	return []hostplan.Purchase{p}
}

func TestAFindingQuotesNothingOfAHiddenGroup(t *testing.T) {
	for group, isShown := range map[string]bool{"default/web": true, "other/web": false} {
		f := Finding{Cause: note.HostKeptBy("i-1", group, note.Text("image secret-project not found")).String()}
		f.HideGroups(func(name string) bool { return strings.HasPrefix(name, "namespaces/default/") })
		if strings.Contains(f.Cause, "secret-project") != isShown {
			t.Errorf("%s: %s", group, f.Cause)
		}
	}
}
