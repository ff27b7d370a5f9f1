package inspect

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Engines reports what the hosts of one provider have now.
type Engines struct {
	Machines func(host string) ([]providers.Machine, error)
	// Volumes returns none if the provider has no volumes.
	Volumes func(host string, query providers.VolumeQuery) ([]providers.Volume, error)
	// ImageVolumes returns the paths that the version's image declares, which the instance's host may have to pull.
	ImageVolumes func(*autoscaling.Instance, *autoscaling.ConfigurationVersion) ([]string, error)
}

// LaunchCheck compares launches with what the engines report, just before a machine is created, started or resumed.
// The state alone cannot tell: a restore forgets machines, and other programs create containers and volumes, too.
type LaunchCheck struct {
	Reader fsm.Reader
	Policy ownership.Policy
	Now    autoscaling.Time
	// KeepsVolumes is set if the provider is a providers.VolumeKeeper.
	KeepsVolumes bool
	// Repository is the id of the backup repository, if there is one and the provider can restore from it.
	Repository string

	// These belong to the last instance. Those of a batch share their spec.
	spec    *autoscaling.InstanceSpec
	group   *autoscaling.Group
	version *autoscaling.ConfigurationVersion
	mounts  map[string]bool // whether each volume is writable
}

// Verdict is the result of a LaunchCheck. Without Instead, the call is made.
type Verdict struct {
	// Instead is written in place of the call. If the effect is still due then, it is checked again.
	Instead plan.Fact
	// Warning is written beside the call. It may be nil.
	Warning plan.Fact
}

// Applies reports whether the effect needs a check: its group follows volumes, or its machine may have some.
func (c *LaunchCheck) Applies(m plan.Machine) bool {
	if m.Action != plan.Ensure && m.Action != plan.Start && m.Action != plan.Resume {
		return false
	}
	if i := m.Instance; i.InstanceSpec != c.spec {
		c.spec = i.InstanceSpec
		c.group = c.Reader.Group(i.Group)
		c.version = c.Reader.ConfigurationVersion(i.Configuration, i.Version)
		c.mounts = c.Policy.VolumesOf(c.version)
	}
	return c.group.FollowsVolumes() || len(c.mounts) > 0 || c.mayGainVolume(m)
}

// Judge decides whether the call of an effect is made.
func (c *LaunchCheck) Judge(m plan.Machine, engines Engines) Verdict {
	if !c.Applies(m) {
		return Verdict{}
	}
	l := launchCheck{LaunchCheck: c, m: m, i: m.Instance, engines: engines, names: slices.Sorted(maps.Keys(c.mounts))}
	l.listed = slices.Concat(l.names, c.group.SharedVolumes)
	l.writable = maps.Collect(maps.All(c.mounts))
	for _, home := range l.earlierVolumes() {
		l.listed = append(l.listed, home.Name)
	}
	slices.Sort(l.listed)
	l.listed = slices.Compact(l.listed)
	l.here, l.hereErr = l.volumesOn(l.i.Host)
	l.listings = hostVolumes{l.i.Host: l.here}
	if l.hasStarted() {
		return Verdict{}
	}
	steps := []func() plan.Fact{
		l.survey, l.followRecords, l.leaveRentedHost, l.refuseForeignVolume, l.hold, l.awaitRestore, l.recordUse,
		l.doubtNewVolumes, l.recoverHostname, l.refuseGainedVolume,
	}
	for _, step := range steps {
		if instead := step(); instead != nil {
			return Verdict{Instead: instead}
		}
	}
	return Verdict{Warning: l.warning()}
}

// launchCheck is the check of one effect.
type launchCheck struct {
	*LaunchCheck
	m        plan.Machine
	i        *autoscaling.Instance
	engines  Engines
	names    []string                     // of the volumes that it mounts
	listed   []string                     // these, and those that its group lists or had last
	writable map[string]bool              // by name
	here     map[string]*providers.Volume // on the instance's host
	hereErr  error                        // why those are not known
	listings hostVolumes                  // of all hosts that were asked
	unkept   note.Note                    // the warning about a volume that goes with the machine
}

func (l *launchCheck) volumesOn(host string) (map[string]*providers.Volume, error) {
	found := map[string]*providers.Volume{}
	if len(l.listed) == 0 {
		return found, nil
	}
	listed, err := l.engines.Volumes(host, providers.VolumeQuery{Names: l.listed})
	for n := range listed {
		if listed[n].Mark == "" { // a marked copy does not have the data
			found[listed[n].Name] = &listed[n]
		}
	}
	return found, err
}

// hasStarted reports whether the call only repeats one that has worked.
func (l *launchCheck) hasStarted() bool {
	isOwn := func(u providers.VolumeUser) bool { return u.Running && u.Instance == string(l.i.ID) }
	for _, v := range l.here {
		if l.m.Action != plan.Resume && slices.ContainsFunc(v.Users, isOwn) {
			return true
		}
	}
	return false
}

func (l *launchCheck) followRecords() plan.Fact { return l.decide(nil) }

func (l *launchCheck) hold() plan.Fact {
	switch {
	case l.group.Exclusive:
		return l.holdExclusive()
	case l.group.FollowsVolumes():
		return l.holdShared()
	}
	return nil
}

// holdExclusive returns what an exclusive group does instead of starting beside a writer, or without its data.
func (l *launchCheck) holdExclusive() plan.Fact {
	if l.hereErr != nil {
		return l.retry(l.hereErr)
	}
	if l.m.Action == plan.Ensure {
		if instead := l.awaitUnrecorded(); instead != nil {
			return instead
		}
	}
	if l.m.Action == plan.Ensure || len(l.group.SharedVolumes) > 0 {
		if instead := l.decide(l); instead != nil {
			return instead
		}
	}
	if volume, writer := l.otherWriter(l.follows); writer != nil {
		return l.wait(note.VolumeHasWriter(writer.Name, volume, l.i.Host))
	}
	return nil
}

// awaitUnrecorded waits for a machine of the group that a restore has forgotten or abandoned, on any host that responds.
func (l *launchCheck) awaitUnrecorded() plan.Fact {
	hosts := []string{l.i.Host}
	for h := range l.Reader.Hosts(l.i.Provider) {
		if h.ID != l.i.Host && !h.Missing && !h.IsSilent() {
			hosts = append(hosts, h.ID)
		}
	}
	for _, host := range hosts {
		machines, err := l.engines.Machines(host)
		if err != nil {
			return l.retry(err)
		}
		for _, m := range machines {
			isOther := m.Group == l.resource() && m.Instance != string(l.i.ID)
			mayRun := m.State == providers.MachineRunning || m.State == providers.MachineBuilding
			if isOther && mayRun && !l.mayRunBeside(autoscaling.InstanceID(m.Instance)) {
				return l.wait(note.ExclusiveUnrecorded(m.Clean().ID, host))
			}
		}
	}
	return nil
}

func (l *launchCheck) mayRunBeside(other autoscaling.InstanceID) bool {
	isAllowedJob := other.IsJob() && storage.RunsBeside(l.Reader, l.group, l.Reader.Instance(l.group.UID, other))
	return isAllowedJob || storage.RunsBeside(l.Reader, l.group, l.i)
}

func (l *launchCheck) resource() string {
	return autoscaling.GroupResource(l.group.Namespace, l.group.ID)
}

// otherWriter returns a running container that writes a chosen volume which the launch would write. The instances of a
// group that is not exclusive are meant to run side by side, and so are those of groups that share the volume.
func (l *launchCheck) otherWriter(chosen func(volume string) bool) (volume string, writer *providers.VolumeUser) {
	for _, name := range l.names {
		if !l.writable[name] || l.here[name] == nil || !chosen(name) {
			continue
		}
		for _, u := range l.here[name].Users {
			isSibling := !l.group.Exclusive && u.Group == l.resource()
			isExpected := isSibling || l.isPartner(u, name)
			if u.Running && u.Writable && u.Instance != string(l.i.ID) && !isExpected {
				return name, &u
			}
		}
	}
	return "", nil
}

// doubt returns why a launch may not find the data that its user expects, or "".
func (l *launchCheck) doubt() note.Note {
	if volume, writer := l.otherWriter(func(string) bool { return true }); writer != nil {
		return note.VolumeWrittenToo(writer.Name, volume, l.i.Host)
	}
	if volume, last := l.removedVolume(); last != nil {
		return note.VolumeWasRemoved(volume, l.i.Host, last.ID)
	}
	if volume, host := l.dataLeftBehind(); volume != "" && !l.group.Exclusive {
		return note.VolumeStartsEmpty(volume, l.i.Host, host)
	}
	return ""
}

// warning returns the warnings of a launch that goes on, and what follows from a start without data; nil: nothing.
func (l *launchCheck) warning() plan.Fact {
	warnings := l.recordWarnings()
	if doubt := l.doubt(); doubt != "" {
		warnings = append(warnings, doubt)
	}
	if l.unkept != "" {
		warnings = append(warnings, l.unkept)
	}
	undo := l.undoPreDeploys()
	if len(warnings) == 0 {
		return undo
	}
	group, id := l.i.Group, l.i.ID
	return func(tx *fsm.Tx) {
		if undo != nil {
			undo(tx)
		}
		for _, warning := range warnings {
			if i := lifecycle.LiveInstance(tx, group, id); i != nil {
				lifecycle.WarnOfLaunch(tx, i, warning)
			}
		}
	}
}

// whileDue returns a fact that does nothing if the instance has left its step or its host.
func (l *launchCheck) whileDue(write func(tx *fsm.Tx, i *autoscaling.Instance)) plan.Fact {
	was := l.i
	return func(tx *fsm.Tx) {
		i := lifecycle.LiveInstance(tx, was.Group, was.ID)
		if i != nil && i.State == was.State && i.Step == was.Step && i.Host == was.Host {
			write(tx, i)
		}
	}
}

func (l *launchCheck) retry(err error) plan.Fact {
	return l.m.Failure(note.Text(err.Error()), time.Second)
}

// wait repeats the check after a pause, for as long as it takes. Only jobs and the launches of a deploy keep their
// timeout, so that the deploy can roll back, unless they wait for a restore that runs.
func (l *launchCheck) wait(why note.Note) plan.Fact {
	pause := l.m.Failure(note.LaunchWaits(why), time.Second)
	return l.whileDue(func(tx *fsm.Tx, i *autoscaling.Instance) {
		if admission.IsSuperseded(tx.Reader, i) {
			lifecycle.RefuseLaunch(tx, i, why)
			return
		}
		pause(tx)
		hasTimeout := i.ID.IsJob() || tx.Group(i.Group).Refresh.Advances()
		if !hasTimeout || why.SameCode(note.VolumeAwaitsRestore("", "")) {
			reports.RecordLaunchQueued(tx, i.Group, i.ID)
		}
	})
}
