package reports_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

func TestLaunchedIsCreatedAndThenRunning(t *testing.T) {
	inTwo := func(tx *fsm.Tx, created, running reports.Machine) {
		reports.RecordMachineCreated(tx, created)
		reports.RecordMachineRunning(tx, running)
	}
	address := []string{"10.0.0.1"}
	for name, c := range map[string]struct {
		group            string
		created, running []string // addresses
		meanwhile        func(*fsm.Tx, reports.Machine)
	}{
		"at once":      {group: "min-uptime=0s", created: address},
		"young":        {created: address},
		"late address": {group: "min-uptime=0s pools=edge/web", running: address},
		"no address":   {group: "min-uptime=0s pools=edge/web"},
		"access list":  {group: "lists=files/db", created: address},
		"slow start":   {created: address, meanwhile: reports.RecordMachineCreated},
		"failed": {meanwhile: func(tx *fsm.Tx, m reports.Machine) {
			reports.RecordLaunchFailed(tx, reports.LaunchFailure{Group: m.Group, Instance: m.Instance, Message: "no"})
		}},
	} {
		stateAfter := func(record func(tx *fsm.Tx, created, running reports.Machine)) []byte {
			s := story.Run("configuration web ports=80", "group web min=0 max=9 desired=1 configuration=web "+c.group)
			i := s.InstanceNamed("i1")
			created := reports.Machine{Group: i.Group, Instance: i.ID, MachineID: "m", Addresses: c.created}
			running := reports.Machine{Group: i.Group, Instance: i.ID, MachineID: "m", Addresses: c.running, MinUptime: time.Second}
			s.Write(func(tx *fsm.Tx) {
				if lifecycle.BeginLaunch(tx, i); c.meanwhile != nil {
					c.meanwhile(tx, created)
				}
				record(tx, created, running)
			})
			var state bytes.Buffer
			if err := s.View().Encode(&state); err != nil || s.InstanceNamed("i1").MachineID != "m" {
				t.Fatalf("%s: the machine is not recorded: %v", name, err)
			}
			return state.Bytes()
		}
		if !bytes.Equal(stateAfter(reports.RecordMachineLaunched), stateAfter(inTwo)) {
			t.Errorf("%s: the states differ", name)
		}
	}
}
