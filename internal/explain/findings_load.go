package explain

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// KindCPUShortage is the finding that instances of a group wait for CPU time.
const KindCPUShortage = "CPU_SHORTAGE"

// Shortages returns the shortage of a group, or nil.
type Shortages func(autoscaling.UID) *autoscaling.CPUShortage

// LoadFindings returns one finding for each of the groups whose instances are short of CPU. shortages may be nil.
func LoadFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], shortages Shortages) []Finding {
	if shortages == nil {
		return nil
	}
	f := &finder{Reader: r}
	for g := range groups {
		if s := shortages(g.UID); s != nil && f.Counts(g.UID).ByState[autoscaling.InService] > 0 {
			f.shortage(g, s)
		}
	}
	return f.sorted()
}

func (f *finder) shortage(g *autoscaling.Group, s *autoscaling.CPUShortage) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	problem := fmt.Sprintf("instances of group %s are short of CPU, and wait for it up to %.0f %% of the time", g.ID, s.Pressure)
	found := Finding{
		Kind: KindCPUShortage, Severity: Warning, Resource: name, Group: name, Since: s.Since,
		Problem: withReason(problem, f.nameInService(g, s.Instances)),
		Cause: "their host has less CPU time than its processes need; " +
			"cpu_utilization shows what they get, so it falls as they starve",
		Next: "they stay slow until the host has less work, and more instances on it do not help: " +
			"add a host, move other work away, or shed load with max-requests-per-target",
		Command: asctl("default", "host", "list"),
	}
	if s.Throttled >= s.Pressure/2 {
		found.Cause = fmt.Sprintf("their own CPU limit throttles them up to %.0f %% of the time", s.Throttled)
		found.Next = "they stay slow until each has less work: " +
			"add instances, for example by an alarm on cpu_pressure, or raise cpuMillis in the configuration"
		found.Command = asctl(g.Namespace, "configuration", "describe", g.Configuration.ID)
	}
	f.add(found)
}

// nameInService names the first of the instances that still serve, with their hosts, and counts the rest.
func (f *finder) nameInService(g *autoscaling.Group, ids []autoscaling.InstanceID) string {
	var names []string
	more := 0
	for _, id := range ids {
		switch i := f.Instance(g.UID, id); {
		case i == nil || i.State != autoscaling.InService:
		case len(names) == maxListed:
			more++
		case i.Host != "":
			names = append(names, string(id)+" on "+i.Host)
		default:
			names = append(names, string(id))
		}
	}
	if more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return joinWords(names)
}
