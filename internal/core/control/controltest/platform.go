package controltest

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
)

// Platform knows the compute provider "sim", the pool "web" of balancer "edge" with a
// health check, the list "db" of "files", and the metric source "prom". Tests change
// what it knows.
type Platform struct {
	Compute map[string]error // by provider: why its templates are refused; nil: they are accepted
	Pools   map[string]assess.PoolStatus
	Lists   map[string]assess.ListStatus
	Sources map[string]assess.MetricSource
	Unused  string // the field that no configuration may set; "": none
	Loads   map[autoscaling.InstanceID]float64
	// Parks has the modes in which providers park machines.
	Parks map[string][]autoscaling.ParkMode
	// Unreachable may be nil: no machine is.
	Unreachable func(machineID string) bool
	// Endpoints is what HasEndpoints returns.
	Endpoints bool
	// Machines may be attached, by provider and machine: "sim/m-1". All others are
	// NOT_FOUND.
	Machines map[string]assess.MachineStatus
}

// NewPlatform returns a platform with the contents above.
func NewPlatform() *Platform {
	return &Platform{
		Compute: map[string]error{"sim": nil},
		Parks:   map[string][]autoscaling.ParkMode{"sim": {autoscaling.ParkPaused, autoscaling.ParkStopped, autoscaling.ParkSaved}},
		Pools:   map[string]assess.PoolStatus{"edge/web": {HasHealthCheck: true}},
		Lists:   map[string]assess.ListStatus{"files/db": {}},
		Sources: map[string]assess.MetricSource{"prom": {Exists: true, TakesQueries: true}, "queue": {Exists: true}},
		Loads:   map[autoscaling.InstanceID]float64{},

		Machines: map[string]assess.MachineStatus{},
	}
}

func (p *Platform) ValidateTemplate(t *autoscaling.Template) error {
	err, known := p.Compute[t.Provider]
	if !known {
		return fmt.Errorf("there is no compute provider %q", t.Provider)
	}
	return err
}

func (p *Platform) HasEndpoints(*autoscaling.Template) bool { return p.Endpoints }

func (p *Platform) UnusedField(*autoscaling.Template) (string, bool) { return p.Unused, false }

func (p *Platform) HasCompute(provider string) bool {
	_, known := p.Compute[provider]
	return known
}

// RunsJobs reports true unless the provider is called vms.
func (p *Platform) RunsJobs(provider string) bool { return provider != "vms" }

// RunsJobsInInstances is false for the providers "vms" and "local".
func (p *Platform) RunsJobsInInstances(provider string) bool {
	return p.RunsJobs(provider) && provider != "local"
}

// IsUnreachable asks Unreachable.
func (p *Platform) IsUnreachable(i *autoscaling.Instance) bool {
	return p.Unreachable != nil && p.Unreachable(i.MachineID)
}

// KeepsNames is false for the providers "vms" and "local".
func (p *Platform) KeepsNames(provider string) bool { return p.RunsJobsInInstances(provider) }

// ParkModes implements assess.Platform.
func (p *Platform) ParkModes(provider string) []autoscaling.ParkMode { return p.Parks[provider] }

func (p *Platform) Pool(provider, pool string) assess.PoolStatus {
	if s, known := p.Pools[provider+"/"+pool]; known {
		return s
	}
	return assess.PoolStatus{Problem: "it does not exist"}
}

func (p *Platform) AccessList(provider, list string) assess.ListStatus {
	if s, known := p.Lists[provider+"/"+list]; known {
		return s
	}
	return assess.ListStatus{Problem: "it does not exist"}
}

func (p *Platform) Machine(provider, machineID string) assess.MachineStatus {
	if m, known := p.Machines[provider+"/"+machineID]; known {
		return m
	}
	return assess.MachineStatus{Reason: autoscaling.NotFound, Problem: note.Text("provider " + provider + " has no machine " + machineID)}
}

func (p *Platform) MetricSource(name string) assess.MetricSource { return p.Sources[name] }

func (p *Platform) Clients(autoscaling.InstanceID) autoscaling.Clients { return autoscaling.Clients{} }

func (p *Platform) Load(id autoscaling.InstanceID) (float64, bool) {
	load, known := p.Loads[id]
	return load, known
}
