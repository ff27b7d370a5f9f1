package explain

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// describeKept names the settings of the instance that differ from its group's spec; "" if none does.
func describeKept(g *autoscaling.Group, i *autoscaling.Instance) string {
	own, spec := g.KeptBy(i.Configuration, i.Version), g.ProgramSettings()
	if own == nil {
		return ""
	}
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
	return "its version keeps settings that the group changed for another version: " + strings.Join(kept, ", ")
}
