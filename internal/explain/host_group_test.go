package explain

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// newHostWorld has the group hosts, with one machine on its way, and web with instances of the size.
func newHostWorld(desired, cpuMillis, memoryMiB int32) *controltest.World {
	w := controltest.New()
	w.Platform.Compute["cloud"] = nil
	w.Write(func(tx *fsm.Tx) {
		reports.RecordTakesHosts(tx, "sim", true)
		tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "cloud", Store: "store"})
		reports.RecordCatalog(tx, "cloud", autoscaling.Catalog{Currency: "EUR", Types: []autoscaling.MachineType{
			{Name: autoscaling.DefaultMachineType, CPUMillis: 2000, MemoryMiB: 4000, HourlyPrice: 0.05},
		}})
	})
	create := func(id string, size int32, template autoscaling.Template, hosts *autoscaling.HostGroup) {
		spec, meta := autoscaling.DefaultGroupSpec(), control.NewMeta{ID: id}
		spec.Min, spec.Max, spec.Configuration.ID, spec.HostGroup = size, size, id, hosts
		w.MustDo(func(tx *fsm.Tx) error {
			_, _, refused := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: meta, Template: template,
			})
			_, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec})
			return cmp.Or(refused, err)
		})
	}
	create("hosts", 1, autoscaling.Template{Provider: "cloud"}, &autoscaling.HostGroup{Provider: "sim"})
	create("web", desired, autoscaling.Template{Provider: "sim", CPUMillis: cpuMillis, MemoryMiB: memoryMiB}, nil)
	return w
}

func TestGroupsThatGetNoSuitableHostsAreWarnedOf(t *testing.T) {
	for size, want := range map[[2]int32]string{
		{500, 512}: "", {0, 0}: "neither CPU nor memory", {500, 0}: "state both", {500, 3900}: "none of its types",
	} {
		w := newHostWorld(0, size[0], size[1])
		if got := HostWarning(w.View().Reader, w.Group("web")); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%v: %q, want %q", size, got, want)
		}
	}
}

func TestAGroupWithoutLimitsRentsIfItIsMeasured(t *testing.T) {
	for measures, want := range map[bool]string{false: "states neither CPU nor memory", true: ""} {
		w := newHostWorld(2, 0, 0)
		w.MustDo(func(tx *fsm.Tx) error {
			tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "sim", MeasuresMemory: measures})
			return nil
		})
		if got := HostWarning(w.View().Reader, w.Group("web")); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("measured %t: %q, want %q", measures, got, want)
		}
	}
}

func TestBuyingAHostIsExplainedAndOnlyItsTroubleIsFound(t *testing.T) {
	w := newHostWorld(3, 1000, 512)
	want := func(kinds, statement string) {
		t.Helper()
		r, found := w.View().Reader, []string{}
		for _, f := range Findings(r, "", w.Now) {
			found = append(found, f.Kind)
		}
		told := fmt.Sprint(Group(r, w.Group("hosts"), w.Now), Group(r, w.Group("web"), w.Now))
		if strings.Join(found, " ") != kinds || !strings.Contains(told, statement) {
			t.Errorf("want %q and %q, got %v and %s", kinds, statement, found, told)
		}
	}
	join := func(problem note.Note) {
		for i := range w.View().Instances(w.Group("hosts").UID) {
			for n := 0; n < 20 && !assess.AwaitsJoin(w.Group("hosts"), w.View().Instance(i.Group, i.ID)); n++ {
				w.Step()
			}
			w.Write(func(tx *fsm.Tx) {
				reports.RecordHostJoin(tx, reports.HostJoin{Group: i.Group, Instance: i.ID, Problem: problem})
			})
		}
	}
	join(note.Text("connection refused"))
	w.Advance(2 * time.Minute)
	want("", "(0.05 EUR an hour) is on its way")
	want("", "waiting for a host of group hosts")
	w.Advance(150 * time.Second)
	want(KindHostsNotJoining, "connection refused")
	join("")
	w.Drive()
	w.Advance(time.Minute)
	w.Drive()
	want(KindHostsAtMax+" NO_CAPACITY", "an hour) stays")
}
