package autoscaling

import (
	"cmp"
	"strings"
	"time"
)

// The default and the limit of BusyCheck.MaxBusyTime.
const (
	DefaultMaxBusyTime = time.Hour
	LongestBusyTime    = 7 * 24 * time.Hour
)

// BusyCheck asks an instance whether it works on a task. One of Command, HTTPPath and Metric is set.
type BusyCheck struct {
	Command  []string `cbor:"1,keyasint,omitempty" text:"verbatim"`
	HTTPPath string   `cbor:"2,keyasint,omitempty"`
	Port     int32    `cbor:"3,keyasint,omitempty"` // 0: the configuration's first port
	Metric   string   `cbor:"4,keyasint,omitempty"`
	// MaxBusyTime bounds a scale-in's wait for idle instances, and the time from the stop signal to the kill.
	MaxBusyTime time.Duration `cbor:"5,keyasint,omitempty"`
	// ReplaceSilent says that only a working worker answers the check, so that one which stops answering is replaced.
	ReplaceSilent bool `cbor:"6,keyasint,omitempty"`
}

// BusyCheckOf returns the check that the instance's version answers, or nil. g may be nil.
func (g *Group) BusyCheckOf(i *Instance) *BusyCheck {
	if g == nil {
		return nil
	}
	return g.busyCheckAt(i.Configuration, i.Version)
}

func (g *Group) busyCheckAt(configuration UID, version int32) *BusyCheck {
	if kept := g.KeptBy(configuration, version); kept != nil {
		return cmp.Or(kept.BusyCheck, g.BusyCheck)
	}
	return g.BusyCheck
}

// AnyBusyCheck returns the spec's check, or else one that an old version has kept, or nil.
func (g *Group) AnyBusyCheck() *BusyCheck {
	check := g.BusyCheck
	for n := range g.Kept {
		check = cmp.Or(check, g.Kept[n].Settings.BusyCheck)
	}
	return check
}

// BusyState is what a busy check has answered.
type BusyState string

// The answers. Unknown is that of a check that has failed.
const (
	Busy        BusyState = "BUSY"
	Idle        BusyState = "IDLE"
	BusyUnknown BusyState = "UNKNOWN"
)

// BusyAnswer is an instance's last answer to its busy check. It is zero if the leader has not asked yet. Answers are
// never stored.
type BusyAnswer struct {
	State BusyState
	// AskTime and Time are when the check began and ended. Since is the Time of the first of the equal answers in a row.
	AskTime, Time, Since Time
	// Message is why the check has failed, without credentials.
	Message string
	// Remark is what is wrong with the output of a check that has answered.
	Remark string
	// Check is the one that was asked.
	Check CheckID
}

// Finish is the stop of a machine that may end its task first. The signal and the kill are separate calls.
type Finish struct {
	// SignalTime is when the provider confirmed the stop signal; 0: it has not yet.
	SignalTime Time `cbor:"1,keyasint,omitempty" time:"since"`
	// Limit is how long after SignalTime the machine is killed, even if it is busy.
	Limit time.Duration `cbor:"2,keyasint,omitempty"`
}

// KillTime returns when the machine is killed at the latest; 0: it has not had its signal.
func (f *Finish) KillTime() Time {
	if f.SignalTime == 0 {
		return 0
	}
	return f.SignalTime.Add(f.Limit)
}

// Finish returns nil unless the instance is, or was, allowed to end its task after its stop signal.
func (i *Instance) Finish() *Finish { return i.trouble().Finish }

// RunsProgram also holds before MachineRunning is set, as during min_uptime: a worker takes tasks from its start.
func (i *Instance) RunsProgram() bool {
	hasStarted := i.RunningSince != 0 && !i.Stopped
	return i.MachineRunning || hasStarted
}

// IsFinishing reports whether the instance has left service, and its machine runs only to end its task.
func (i *Instance) IsFinishing() bool { return i.Step == StepStop && i.Finish() != nil }

// IsForcedOut reports whether a caller has removed the instance regardless of its task.
func (i *Instance) IsForcedOut() bool { return i.trouble().ForcedOut }

func checkBusyCheck(g *GroupSpec) error {
	c := g.BusyCheck
	if c == nil {
		return nil
	}
	forms := 0
	for _, isSet := range []bool{len(c.Command) > 0, c.HTTPPath != "", c.Metric != ""} {
		if isSet {
			forms++
		}
	}
	switch {
	case g.HostGroup != nil:
		return FieldErrorf("busy_check", "must not be set in a host group: set it in the groups that run on its hosts")
	case forms != 1:
		return FieldErrorf("busy_check", "needs exactly one of command, http and metric")
	case len(c.Command) > 0 && c.Command[0] == "":
		return FieldErrorf("busy_check.command", "must begin with the name of a program")
	case c.HTTPPath != "" && !strings.HasPrefix(c.HTTPPath, "/"):
		return FieldErrorf("busy_check.http", "%q must begin with /", c.HTTPPath)
	case c.HTTPPath == "" && c.Port != 0:
		return FieldErrorf("busy_check.port", "is only for http")
	}
	return first(
		checkArguments("busy_check.command", c.Command),
		checkLength("busy_check.command", strings.Join(c.Command, " "), 0, maxCommandBytes),
		checkLength("busy_check.http", c.HTTPPath, 0, 1024),
		checkRange("busy_check.port", c.Port, 0, 65535),
		checkLength("busy_check.metric", c.Metric, 0, 255),
		checkRange("busy_check.max_busy_time", c.MaxBusyTime, time.Second, LongestBusyTime),
	)
}
