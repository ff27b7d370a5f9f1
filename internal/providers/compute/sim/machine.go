package sim

import (
	"net/netip"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// ending is the reason why a machine ends.
type ending byte

const (
	endNone    ending = iota
	endStopped        // by Stop
	endKilled         // by Stop, at its time-out
	endCrashed        // by Kill
	endFailed         // by the failure rate; it never ran
	endBroken         // by BornBroken, as soon as it ran
	endExited         // the command of a job has ended
)

var endingMessages = [...]string{
	endNone:    "",
	endStopped: "stopped",
	endKilled:  "killed after the stop time-out",
	endCrashed: "crashed: exit status 137",
	endFailed:  "simulated launch failure",
	endBroken:  "exit status 1 (born broken)",
	endExited:  "exited",
}

// tag has the values that many machines share. Machines with equal values point to one tag.
type tag struct {
	cluster     string
	incarnation string // of the cluster's state when the machine was made
	group       string
	zone        string
	host        string
	usage       usage
	job         job
}

// caller is a leader that has made calls.
type caller struct {
	incarnation string
	epoch       uint64
}

// machine is one record. There may be a million, so its texts share memory with each other, with listings and with the
// records of the service. Times are Unix nanoseconds, and 0 means never. A time in the future has not come yet.
//
//	CREATED ──start──▶ (launching) ──runsAt──▶ RUNNING ──endsAt──▶ STOPPED
//	                        └────────endsAt before runsAt────────────▲
//
// A running machine that is parked is PARKED until it is resumed or ends.
type machine struct {
	id       string // the platform's
	instance string // empty: none, see table.outside
	*tag
	last    *caller
	address *[1]string
	created int64
	runsAt  int64
	endsAt  int64
	slot    int32 // in table.order
	end     ending
	parked  bool
}

func (m *machine) state(now int64) providers.MachineState {
	switch {
	case m.endsAt != 0 && m.endsAt <= now:
		return providers.MachineStopped
	case m.parked:
		return providers.MachineParked
	case m.runsAt != 0 && m.runsAt <= now:
		return providers.MachineRunning
	}
	return providers.MachineCreated
}

// started reports whether Start was accepted or the machine has ended.
func (m *machine) started() bool { return m.runsAt != 0 || m.endsAt != 0 }

// endAt ends the machine at that time and reports true, unless it ends earlier.
func (m *machine) endAt(at int64, why ending) bool {
	if m.endsAt != 0 && m.endsAt <= at {
		return false
	}
	m.endsAt, m.end = at, why
	return true
}

func (m *machine) describe(now int64) providers.Machine {
	d := providers.Machine{
		ID:          m.id,
		Instance:    m.instance,
		Cluster:     m.cluster,
		Incarnation: m.incarnation,
		Zone:        m.zone,
		Host:        m.host,
		State:       m.state(now),
		Addresses:   m.address[:],
		CreateTime:  time.Unix(0, m.created).UTC(),
	}
	if m.instance != "" && strings.HasSuffix(m.id, m.instance) { // else it was adopted
		d.Group = m.group
	}
	switch d.State {
	case providers.MachineStopped:
		d.Message = endingMessages[m.end]
		if m.job.exit.Known && m.end != endFailed {
			codes := [...]int32{endStopped: 143, endKilled: 137, endCrashed: 137, endBroken: 1, endExited: m.job.exit.Code}
			d.Exit = providers.Exit{Known: true, Code: codes[m.end]}
		}
	case providers.MachineParked:
		d.Message = "parked"
	}
	return d
}

// hasOwnID reports whether the id is not derived from the instance.
func (m *machine) hasOwnID() bool {
	instance, derived := strings.CutPrefix(m.id, derivedPrefix)
	return !derived || instance != m.instance
}

// derive sets the id to the one that is derived from the instance.
func (m *machine) derive() {
	m.id = machineID(m.instance)
	m.instance = m.id[len(derivedPrefix):]
}

func (m *machine) netAddress() netip.Addr {
	a, _ := netip.ParseAddr(m.address[0]) // it was an address before
	return a
}

func addressText(a netip.Addr) *[1]string { return &[1]string{a.String()} }

// machineID derives the platform's name from the instance, so that a second call for an instance always finds the same
// machine.
func machineID(instance string) string { return derivedPrefix + instance }

const derivedPrefix = "sim-"
