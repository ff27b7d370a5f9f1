package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// newRentingWorld has the group web of two machines, which are not launched yet.
func newRentingWorld(c autoscaling.Catalog, types ...autoscaling.InstanceType) *controltest.World {
	w := controltest.New()
	w.Platform.Compute["cloud"] = nil
	w.MustDo(func(tx *fsm.Tx) error {
		reports.RecordProviderStore(tx, "cloud", "store")
		reports.RecordCatalog(tx, "cloud", c)
		meta := control.NewMeta{ID: "web"}
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: meta, Template: autoscaling.Template{Provider: "cloud", InstanceTypes: types},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Min, spec.Max, spec.Configuration.ID = 2, 2, "web"
		_, err = w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec})
		return err
	})
	return w
}

func TestALaterTypeIsToldWithItsCauseAndCost(t *testing.T) {
	prices := []autoscaling.MachineType{{Name: "small", HourlyPrice: 0.1}, {Name: "large", HourlyPrice: 0.25}}
	for _, c := range []struct {
		soldOut string
		types   []autoscaling.MachineType
		want    string
	}{
		{"small", prices, "2 instances of type large in place of small, which was sold out in zone default at TIME; " +
			"that costs 0.5 EUR an hour instead of 0.2 EUR an hour."},
		{"small", prices[:1], "2 instances of type large in place of small, which was sold out in zone default at TIME."},
		{"large", prices, ""},
	} {
		w := newRentingWorld(autoscaling.Catalog{Currency: "EUR", Types: c.types},
			autoscaling.InstanceType{Type: "small", Weight: 1}, autoscaling.InstanceType{Type: "large", Weight: 1})
		w.ZoneFull = map[string]bool{"default/" + c.soldOut: true}
		w.Drive()
		var got string
		for _, s := range Group(w.View().Reader, w.Group("web"), w.Now).Statements {
			if rest, ok := strings.CutPrefix(s.Text, "The group runs "); ok {
				got = strings.ReplaceAll(rest, formatTime(w.Now), "TIME")
			}
		}
		if got != c.want {
			t.Errorf("%s is sold out: %q, want %q", c.soldOut, got, c.want)
		}
	}
}

func TestAFailedLaunchIsExplainedWithItsConsole(t *testing.T) {
	w := newRentingWorld(autoscaling.Catalog{HasConsoles: true})
	w.Launch = func(tx *fsm.Tx, i *autoscaling.Instance, m reports.Machine) {
		reports.RecordMachineCreated(tx, m)
		lifecycle.EndMachine(tx, i.Group, i.ID, false, "it was shut down")
		reports.RecordLastWords(tx, i.Group, i.ID, `"no database"`)
	}
	w.Drive()
	w.Now = w.Now.Add(time.Second)
	r, g := w.View().Reader, w.Group("web")
	i := slices.Collect(r.FinalInstances(g.UID))[0]
	want := fmt.Sprintf(`it was shut down; the console of %s said: "no database"`, i.ID)
	if c := presentFailure(r, g, w.Now).cause(); !strings.HasSuffix(c.sentence, want) || !strings.Contains(c.command, "instance logs") {
		t.Errorf("the group's cause is %+v, want %s", c, want)
	}
	if got := newExplainer(r, g, w.Now).summary(i); !strings.Contains(got, want) {
		t.Errorf("the instance's summary is %q", got)
	}
}
