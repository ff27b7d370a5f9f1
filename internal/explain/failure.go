package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// origin is who reported an error. The same words mean different things: "connection refused" is a wrong port for a
// health check, and an engine that is down for a provider.
type origin uint8

const (
	fromProvider     origin = iota // or from the service itself
	fromProgram                    // its machine has ended
	fromCheck                      // of a pool, or the probe
	fromMachineCheck               // such as a HEALTHCHECK
)

// failure is an error of a group's instances, without the notes that report it.
type failure struct {
	origin origin
	note   note.Note
	text   string // of the note, without output
	output string // the program's last line in quotes; "": unknown
	// lastWords are those of the latest failed launch of a cloud machine, and name its instance.
	lastWords note.Note

	group         *autoscaling.Group // with the settings of the version that fails
	configuration string             // its id
	template      autoscaling.Template
	port          int32 // at which the check fails; 0: unknown
	isOfProbe     bool  // and not of a pool
	hasServed     bool  // the instance was in service, so its port and address were right
	lacksLogs     bool  // its provider keeps no output
	isPast        bool  // so the group's present conditions do not explain it
}

// wrappers are the notes that have an error as one of their values, the outer ones first.
var wrappers = []struct {
	like   note.Note
	value  int
	origin origin
}{
	{note.NextLaunch("", ""), 1, fromProvider},
	{note.LaunchesFailed("", ""), 1, fromProvider},
	{note.HeldAfterFailures(""), 0, fromProvider},
	{note.ZoneHeld("", "", "", ""), 3, fromProvider},
	{note.CrashLoop("", ""), 1, fromProvider},
	{note.UnhealthyLoop("", "", ""), 2, fromCheck},
	{note.RefreshInstanceFailed("", ""), 1, fromProvider},
	{note.RefreshFailsPool("", ""), 1, fromCheck},
	{note.StepTimedOut("", "", ""), 2, fromProvider},
	{note.ProbesFailed("", ""), 1, fromCheck},
	{note.MachineCheckFails(""), 0, fromMachineCheck},
	{note.MachineEnded(""), 0, fromProgram},
	{note.MachineFinished(""), 0, fromProgram},
	{note.MachineNotUp("", ""), 1, fromProgram},
}

// failureOf returns the error that a note reports about the instances of a version, which may be nil.
func failureOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, n note.Note) failure {
	f := failure{note: n, group: g.ForVersion(v), configuration: g.Configuration.ID}
	if v != nil {
		f.template = v.Template
		f.lacksLogs = lacksLogs(r, v.Template.Provider)
		f.lastWords = lastWordsOf(r, g, v)
		if c := r.Configuration(v.Configuration); c != nil {
			f.configuration = c.ID
		}
	}
	_, f.isOfProbe = n.Find(note.ProbesFailed("", ""))
	_, f.hasServed = n.Find(note.UnhealthyLoop("", "", ""))
	for _, w := range wrappers {
		values, _ := f.note.Find(w.like)
		if w.value >= len(values) || values[w.value] == "" {
			continue
		}
		f.note = values[w.value]
		f.origin = cmp.Or(w.origin, f.origin)
		if w.like.SameCode(note.StepTimedOut("", "", "")) && values[0].String() == autoscaling.StepCheck.String() {
			f.origin = fromCheck
		}
	}
	f.text, f.output, _ = strings.Cut(f.note.String(), phrase.LastOutput)
	if ports := f.checkedPorts(); len(ports) == 1 {
		f.port = ports[0]
	}
	return f
}

// launchFailure is failureOf for the version that the group launches.
func launchFailure(r fsm.Reader, g *autoscaling.Group, n note.Note) failure {
	v := assess.ConfigurationOf(r, g)
	if g.Refresh.Advances() {
		v = cmp.Or(r.ConfigurationVersion(g.Refresh.Target.Configuration, g.Refresh.Target.Version), v)
	}
	return failureOf(r, g, v, n)
}

// instanceFailure is failureOf for the version of the instance.
func instanceFailure(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, n note.Note) failure {
	f := failureOf(r, g, r.ConfigurationVersion(i.Configuration, i.Version), n)
	f.hasServed = i.Served
	return f
}

// checkFailure returns the last error of a check of the instance, or the silence of its host, which explains that.
func checkFailure(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) failure {
	if h := r.Host(i.Provider, i.Host); h != nil && h.IsSilent() {
		return instanceFailure(r, g, i, note.HostIsSilent(h.ID))
	}
	f := instanceFailure(r, g, i, i.HealthMessage())
	f.origin = cmp.Or(f.origin, fromCheck)
	if pool := i.FailingPool(); pool != nil {
		f.port = cmp.Or(pool.Port, f.port)
	}
	return f
}

// checkedPorts returns the ports that pools and the probe use, each once.
func (f failure) checkedPorts() (ports []int32) {
	var first int32
	if len(f.template.Ports) > 0 {
		first = f.template.Ports[0]
	}
	for _, b := range f.group.Balancers {
		ports = append(ports, cmp.Or(b.Port, first))
	}
	if assess.Probes(f.group) {
		ports = append(ports, cmp.Or(f.group.HealthCheck.Probe.Port, first))
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

const (
	// ordinaryStartTime is how long a program may refuse connections before that is told as the group's problem.
	ordinaryStartTime = 10 * time.Second
	// crashToldFor is how long a group's explanation tells of an instance that has failed and was replaced.
	crashToldFor = 5 * time.Minute
	// maxExamined bounds the instances among which the present failure is looked for.
	maxExamined = 100
)

// presentFailure returns why the group's instances fail now, or nil. It does not wait for a launch to time out. A
// program that is about to exit refuses connections too, so a refusal counts last while the instance is new.
func presentFailure(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *failure {
	if g.HostGroup != nil || isGoing(g) {
		return nil
	}
	var starting *failure
	serving := servingVersions(r, g)
	n := 0
	for i := range r.NewestInstances(g.UID) {
		if n++; n > maxExamined {
			break
		}
		isChecked := i.AwaitsChecks() || i.State == autoscaling.InService
		if !isChecked || i.Stopped || !i.FailsCheck() {
			continue
		}
		f := checkFailure(r, g, i)
		age := now.Sub(i.StateTime)
		mayBeStarting := i.AwaitsChecks() && age < startPatience
		if !mayBeStarting {
			return &f
		}
		if serving[versionOf(i)] {
			continue
		}
		if answered.MatchString(f.text) {
			return &f
		}
		if age >= ordinaryStartTime {
			starting = &f
		}
	}
	needsLaunches := isShort(r, g) || g.Refresh.Runs()
	if g.LaunchFailures > 0 && needsLaunches {
		return new(launchFailure(r, g, g.LastLaunchError))
	}
	if crashed := recentCrashes(r, g, now); len(crashed) > 0 {
		return new(crashOf(r, g, crashed[0]))
	}
	return starting
}

// isShort reports whether less capacity is in service than desired, or some is unhealthy.
func isShort(r fsm.Reader, g *autoscaling.Group) bool {
	c := r.Counts(g.UID)
	return c.Serving < g.Desired || c.Unhealthy > 0
}

func versionOf(i *autoscaling.Instance) autoscaling.VersionRef {
	return autoscaling.VersionRef{Configuration: i.Configuration, Version: i.Version}
}

// servingVersions returns the versions of which an instance is in service and passes its checks.
func servingVersions(r fsm.Reader, g *autoscaling.Group) map[autoscaling.VersionRef]bool {
	serving := map[autoscaling.VersionRef]bool{}
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && !i.FailsCheck() {
			serving[versionOf(i)] = true
		}
	}
	return serving
}

// recentCrashes returns the instances of the group's version that have lately failed in service, the latest first.
func recentCrashes(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (crashed []*autoscaling.Instance) {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return nil
	}
	add := func(i *autoscaling.Instance) {
		isRecent := i.UnhealthySince() != 0 && now.Sub(i.UnhealthySince()) < crashToldFor
		hasFailed := i.Health == autoscaling.HealthUnhealthy && !assess.HasFinished(i.UnhealthyReason())
		isOwnFault := !assess.IsInterruption(i.UnhealthyReason())
		if isRecent && hasFailed && isOwnFault && r.SameVersion(v, i.Configuration, i.Version) {
			crashed = append(crashed, i)
		}
	}
	for i := range r.Instances(g.UID) {
		add(i)
	}
	for i := range r.FinalInstances(g.UID) {
		if now.Sub(i.EndTime) >= crashToldFor {
			break
		}
		add(i)
	}
	slices.SortStableFunc(crashed, func(a, b *autoscaling.Instance) int {
		return cmp.Compare(b.UnhealthySince(), a.UnhealthySince())
	})
	return crashed
}

// crashOf returns why the instance became unhealthy.
func crashOf(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) failure {
	f := instanceFailure(r, g, i, i.UnhealthyReason())
	if i.UnhealthySource() == autoscaling.SourceBalancer {
		f.origin = fromCheck
	}
	return f
}
