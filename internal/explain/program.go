package explain

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/explain/readiness"
	"github.com/asctl/as/internal/fsm"
)

// describeKept names the settings of the instance that differ from its group's spec; "" if none does.
func describeKept(g *autoscaling.Group, i *autoscaling.Instance) string {
	own := g.KeptBy(i.Configuration, i.Version)
	if own == nil {
		return ""
	}
	return "its version keeps settings that the group changed for another version: " + listKept(g, own)
}

// KeptDoubts is for a group that has gone back to an earlier version, for which its spec does not hold.
func KeptDoubts(r fsm.Reader, g *autoscaling.Group) []Doubt {
	if reason := cmp.Or(describeNamedKept(r, g), describeGoneHost(r, g)); reason != "" && !isGoing(g) {
		return []Doubt{{Code: readiness.KeptSettings, Reason: reason}}
	}
	return nil
}

// describeNamedKept names the settings that the named version keeps, or returns "".
func describeNamedKept(r fsm.Reader, g *autoscaling.Group) string {
	named, _ := assess.NamedVersion(r, g)
	if named == nil {
		return ""
	}
	own := g.KeptBy(named.Configuration, named.Version)
	if own == nil {
		return ""
	}
	return "its version keeps these earlier settings, and only a new version gets those of the group: " + listKept(g, own)
}

// describeGoneHost is for a version that the group launches after a rollback, and checks with a host name that it has
// given up. Otherwise it returns "".
func describeGoneHost(r fsm.Reader, g *autoscaling.Group) string {
	v := assess.ConfigurationOf(r, g)
	if v == nil || g.Refresh.Runs() {
		return ""
	}
	own := g.KeptBy(v.Configuration, v.Version)
	if own == nil {
		return ""
	}
	for n, p := range own.Pools {
		if b := g.Balancers[n]; !p.Absent && p.CheckHost != "" && !b.ServesHost(p.CheckHost) {
			return fmt.Sprintf("its version is checked with the former host name %s, and may refuse visitors of %s", p.CheckHost, b.CheckHost())
		}
	}
	return ""
}

func listKept(g *autoscaling.Group, own *autoscaling.ProgramSettings) string {
	spec := g.ProgramSettings()
	var kept []string
	add := func(own, spec any, text string) {
		if !reflect.DeepEqual(own, spec) {
			kept = append(kept, text)
		}
	}
	for n, p := range own.Pools {
		s, in := spec.Pools[n], " in pool "+g.Balancers[n].Pool
		port := fmt.Sprint("port ", p.Port)
		if p.Port == 0 {
			port = "its first port"
		}
		add(p.Absent, false, "no target for "+port+in)
		add(p.Port, s.Port, port+in)
		add(p.HealthPath, s.HealthPath, fmt.Sprintf("health_path %q%s", p.HealthPath, in))
		add(p.CheckHost, s.CheckHost, fmt.Sprintf("Host %q for checks%s", p.CheckHost, in))
	}
	add(own.HealthTypes, spec.HealthTypes, fmt.Sprint("health_check.types ", own.HealthTypes))
	add(own.Probe, spec.Probe, "health_check.probe")
	add(own.GracePeriod, spec.GracePeriod, fmt.Sprint("grace_period ", own.GracePeriod))
	add(own.DefaultWarmup, spec.DefaultWarmup, "default_warmup")
	add(own.LaunchTimeout, spec.LaunchTimeout, fmt.Sprint("launch_timeout ", own.LaunchTimeout))
	add(own.MinUptime, spec.MinUptime, "min_uptime")
	add(own.BusyCheck, spec.BusyCheck, "busy_check")
	return strings.Join(kept, ", ")
}
