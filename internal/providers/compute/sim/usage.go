package sim

import (
	"context"
	"strconv"
	"time"

	"github.com/asctl/as/internal/providers"
)

// usage is the usage that a machine reports, in percent; negative values are not set.
type usage struct {
	cpu    float32
	memory float32
	load   float32 // of the whole group; its running machines share it
}

var noUsage = usage{cpu: -1, memory: -1, load: -1}

// settings are the provider_config of a configuration.
type settings struct {
	CPU    *float32 `json:"cpu"`    // percent of each machine
	Memory *float32 `json:"memory"` // percent of each machine
	Load   *float32 `json:"load"`   // percent that the group's running machines share

	Volumes []string `json:"volumes"` // as for docker; they have no content
}

// These environment variables override the provider_config.
const (
	envCPU    = "AS_SIM_CPU"
	envMemory = "AS_SIM_MEMORY"
	envLoad   = "AS_SIM_LOAD"
)

// ValidateSpec checks the usage that the specification sets.
func (c *Cloud) ValidateSpec(spec providers.MachineSpec) error {
	_, err := usageOf(spec)
	return err
}

func usageOf(spec providers.MachineSpec) (usage, error) {
	var s settings
	if err := spec.DecodeConfig(&s, "sim", "cpu, memory and load, in percent, and volumes"); err != nil {
		return noUsage, err
	}
	if err := checkVolumes(s.Volumes); err != nil {
		return noUsage, err
	}
	use := noUsage
	for _, field := range []struct {
		to    *float32
		from  *float32
		env   string
		limit float32
	}{
		{&use.cpu, s.CPU, envCPU, 1e5},
		{&use.memory, s.Memory, envMemory, 100},
		{&use.load, s.Load, envLoad, 1e9},
	} {
		if field.from != nil {
			*field.to = *field.from
		}
		if text, ok := spec.Env[field.env]; ok {
			n, err := strconv.ParseFloat(text, 32)
			if err != nil {
				return noUsage, providers.Errorf(providers.InvalidConfiguration, "%s=%q must be a number", field.env, text)
			}
			*field.to = float32(n)
		} else if field.from == nil {
			continue
		}
		if v := *field.to; !(v >= 0 && v <= field.limit) {
			return noUsage, providers.Errorf(providers.InvalidConfiguration, "%s=%v must be from 0 to %v percent", field.env, v, field.limit)
		}
	}
	return use, nil
}

// Usage returns the usage of the host's running machines. A machine without any setting is idle. The load of a group is that of
// its newest machine, so that a new configuration changes it.
func (c *Cloud) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	return ask(ctx, c, func(t *table, now int64) ([]providers.Usage, error) { return c.usages(t, now, host, cluster), nil })
}

func (c *Cloud) usages(t *table, now int64, host, cluster string) []providers.Usage {
	type shared struct {
		running int
		load    float32
		newest  int64
	}
	groups := make(map[string]shared)
	running := make([]*machine, 0, len(t.order)/max(1, len(c.hosts)))
	for _, m := range t.order {
		if m.cluster != cluster || m.state(now) != providers.MachineRunning {
			continue
		}
		if c.listedWith(m.host) == host {
			running = append(running, m)
		}
		g := groups[m.group]
		if g.running++; m.created >= g.newest {
			g.load, g.newest = m.usage.load, m.created
		}
		groups[m.group] = g
	}
	usages := make([]providers.Usage, 0, len(running))
	for _, m := range running {
		u := providers.Usage{
			Instance: m.instance, CPUPercent: float64(m.usage.cpu), MemoryPercent: float64(m.usage.memory),
			NetworkIn: -1, NetworkOut: -1, Time: time.Unix(0, now).UTC(),
		}
		if m.usage.cpu < 0 {
			g := groups[m.group]
			u.CPUPercent = float64(max(0, g.load)) / float64(g.running)
		}
		usages = append(usages, u)
	}
	return usages
}
