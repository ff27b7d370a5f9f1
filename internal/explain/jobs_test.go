package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// A group without pools has no stand-ins, so only its waiting instance names the machine.
func TestExclusiveGroupWaitsForMachineUnknownToBackup(t *testing.T) {
	st, g, i := newState(t), webGroup(), anInstance(autoscaling.Pending, autoscaling.StepCreate)
	g.Exclusive = true
	i.Attempts, i.StatusReason = reportedAttempts, note.ExclusiveUnrecorded("m-10", "h3")
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(g)
		tx.PutInstance(i)
		tx.PutOrphan(&autoscaling.Orphan{Provider: "sim", Instance: "i-0000000000000feed", MachineID: "m-10"})
		tx.PutOrphan(&autoscaling.Orphan{Provider: "sim", Instance: "i-0000000000000beef", MachineID: "m-1"})
	})
	found := findingsText(Findings(st.reader(), "default", start))
	comparison := &upkeep.Comparison{Group: g, Unknown: make([]assess.ListedMachine, 1)}
	for want, got := range map[string]string{
		"m-10 runs without an instance on host h3":        text(Group(st.reader(), g, start)),
		"command: asctl provider remove-machine sim m-10": found,
		"command: asctl instance attach GROUP m-1 ":       found,
		"until you stop": AdoptionOutcome(&autoscaling.Hold{}, comparison),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestExclusiveGroupWaitsForItsHost(t *testing.T) {
	g := webGroup()
	g.Exclusive = true
	g.Conditions = []autoscaling.Condition{{Type: autoscaling.ConditionNoCapacity, Time: start}}
	st := withOutdatedInstance(t, webGroup())
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(g)
		v := *assess.ConfigurationOf(tx.Reader, g)
		v.Template.Provider, v.Template.ProviderConfig = "sim", []byte(`{"volumes": ["db:/data"]}`)
		tx.PutConfigurationVersion(&v)
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "db", Host: "h1", Group: g.UID})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", UnreachableSince: start})
		i := anInstance(autoscaling.InService, autoscaling.StepNone)
		i.Host = "h1"
		tx.PutInstance(i)
	})
	got := text(Group(st.reader(), g, start))
	for _, want := range []string{"host h1 does not respond", "when the group can use its volumes"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
