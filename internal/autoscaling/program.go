package autoscaling

import (
	"slices"
	"time"
)

// ProgramSettings are the fields of a group that describe the program of its instances.
type ProgramSettings struct {
	Pools         []ProgramPool  `cbor:"1,keyasint,omitempty"` // one for each of the group's Balancers, in their order
	HealthTypes   []HealthType   `cbor:"2,keyasint,omitempty"`
	Probe         *Probe         `cbor:"3,keyasint,omitempty"`
	GracePeriod   time.Duration  `cbor:"4,keyasint,omitempty"`
	DefaultWarmup time.Duration  `cbor:"5,keyasint,omitempty"`
	LaunchTimeout time.Duration  `cbor:"6,keyasint,omitempty"`
	MinUptime     *time.Duration `cbor:"7,keyasint,omitempty"`
	BusyCheck     *BusyCheck     `cbor:"8,keyasint,omitempty"`
}

// ProgramPool is how a pool reaches and checks a program.
type ProgramPool struct {
	Port       int32  `cbor:"1,keyasint,omitempty"`
	HealthPath string `cbor:"2,keyasint,omitempty"`
	CheckHost  string `cbor:"3,keyasint,omitempty"`
	Absent     bool   `cbor:"4,keyasint,omitempty"` // the entry was added for a port that this program lacks
}

// KeptSettings are the settings of a version for which the group's spec does not hold.
type KeptSettings struct {
	Version  VersionRef      `cbor:"1,keyasint,omitempty"`
	Settings ProgramSettings `cbor:"2,keyasint,omitempty"`
}

// ProgramSettings returns those of the spec.
func (g *GroupSpec) ProgramSettings() ProgramSettings {
	s := ProgramSettings{
		HealthTypes: g.HealthCheck.Types, Probe: g.HealthCheck.Probe, GracePeriod: g.HealthCheck.GracePeriod,
		DefaultWarmup: g.DefaultWarmup, LaunchTimeout: g.LaunchTimeout, MinUptime: g.MinUptime, BusyCheck: g.BusyCheck,
	}
	for _, b := range g.Balancers {
		s.Pools = append(s.Pools, ProgramPool{Port: b.Port, HealthPath: b.HealthPath, CheckHost: b.CheckHost()})
	}
	return s
}

// KeptBy returns the settings that the version keeps, or nil if it follows the spec. g may be nil.
func (g *Group) KeptBy(configuration UID, version int32) *ProgramSettings {
	for n := 0; g != nil && n < len(g.Kept); n++ {
		if k := &g.Kept[n]; k.Version.Version == version && k.Version.Configuration == configuration {
			return &k.Settings
		}
	}
	return nil
}

// For returns the group with the settings that hold for the instance. The result is only for reading.
func (g *Group) For(i *Instance) *Group { return g.with(g.KeptBy(i.Configuration, i.Version)) }

// ForVersion is For with all instances of a version, which may be nil.
func (g *Group) ForVersion(v *ConfigurationVersion) *Group {
	if v == nil {
		return g
	}
	return g.with(g.KeptBy(v.Configuration, v.Version))
}

func (g *Group) with(s *ProgramSettings) *Group {
	if s == nil {
		return g
	}
	c := *g
	c.HealthCheck.Types, c.HealthCheck.Probe, c.HealthCheck.GracePeriod = s.HealthTypes, s.Probe, s.GracePeriod
	c.DefaultWarmup, c.LaunchTimeout, c.MinUptime = s.DefaultWarmup, s.LaunchTimeout, s.MinUptime
	c.Kept, c.Balancers = nil, nil
	for n, b := range g.Balancers {
		own := s.Pools[n]
		b.Port, b.HealthPath, b.Hostnames = own.Port, own.HealthPath, []string{own.CheckHost}
		if !own.Absent && !slices.ContainsFunc(c.Balancers, b.SameTarget) {
			c.Balancers = append(c.Balancers, b)
		}
	}
	return &c
}

// SameTarget reports whether both name the same pool and port.
func (b BalancerRef) SameTarget(other BalancerRef) bool {
	return b.SamePool(other) && b.Port == other.Port
}

// SpecPort returns the port that the spec has in place of an entry of For(i).Balancers; 0 if it has no other.
func (g *Group) SpecPort(i *Instance, own BalancerRef) int32 {
	if s := g.KeptBy(i.Configuration, i.Version); s != nil {
		for n, b := range g.Balancers {
			if b.SamePool(own) && s.Pools[n].Port == own.Port {
				return b.Port
			}
		}
	}
	return 0
}

// EntryOrigins returns for each entry of is the index of the one in was that it continues; -1: it is new.
func EntryOrigins(was, is []BalancerRef) []int {
	type ref = BalancerRef
	sameNames := func(a, b ref) bool { return a.SamePool(b) && slices.Equal(a.Hostnames, b.Hostnames) }
	remaining := func(_, _ ref) bool { return true }
	origins := slices.Repeat([]int{-1}, len(is))
	for _, alike := range []func(a, b ref) bool{ref.SameTarget, sameNames, ref.SamePool, remaining} {
		for n := range is {
			for from := range was {
				if origins[n] < 0 && alike(was[from], is[n]) && !slices.Contains(origins, from) {
					origins[n] = from
				}
			}
		}
	}
	return origins
}
