package rpctest

import (
	"context"
	"fmt"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/metrics"
)

// platform has the provider "sim", the pool "edge/web" and the list "files/web".
type platform struct{}

func (platform) HasEndpoints(*autoscaling.Template) bool { return false }

func (platform) ValidateTemplate(t *autoscaling.Template) error {
	if t.Provider != "sim" {
		return fmt.Errorf("there is no compute provider %q", t.Provider)
	}
	return nil
}

func (platform) Pool(provider, pool string) assess.PoolStatus {
	if provider == "edge" && pool == "web" {
		return assess.PoolStatus{HasHealthCheck: true}
	}
	return assess.PoolStatus{Problem: note.Text("there is no pool " + provider + "/" + pool)}
}

func (platform) AccessList(provider, list string) assess.ListStatus {
	if provider == "files" && list == "web" {
		return assess.ListStatus{}
	}
	return assess.ListStatus{Problem: note.Text("list " + provider + "/" + list + " cannot be written")}
}

// Machine returns m-1 to m-3, one that does not run and one of another cluster.
func (platform) Machine(provider, machineID string) assess.MachineStatus {
	m := assess.MachineStatus{ID: machineID, CreateTime: 1, Running: true}
	switch machineID {
	case "m-1", "m-2", "m-3":
		m.Addresses = []string{"10.1.0." + machineID[2:]}
		return m
	case "stopped":
		m.Running = false
		return m
	case "foreign":
		m.Cluster = "other"
		return m
	}
	return assess.MachineStatus{Reason: autoscaling.NotFound, Problem: note.Text("provider " + provider + " has no machine " + machineID)}
}

func (platform) UnusedField(*autoscaling.Template) (string, bool) { return "", false }

func (platform) HasCompute(provider string) bool { return provider == "sim" }

func (platform) MetricSource(string) assess.MetricSource { return assess.MetricSource{} }

func (platform) Load(autoscaling.InstanceID) (float64, bool) { return 0, false }

func (platform) Clients(autoscaling.InstanceID) autoscaling.Clients { return autoscaling.Clients{} }

// Samples keeps samples and the last query, and has one point.
type Samples struct {
	Err error // returned by Put and Query

	mu    sync.Mutex
	taken []metrics.Sample
	query metrics.Query
}

func (s *Samples) Put(_ context.Context, _ autoscaling.UID, batch []metrics.Sample) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.taken = append(s.taken, batch...)
	return len(batch), s.Err
}

func (s *Samples) Query(_ autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.query = q
	if q.Metric == autoscaling.MetricQueued { // or each group would have a finding
		return nil, s.Err
	}
	return []metrics.Point{{Time: q.From, Value: 1.5, Samples: 2}}, s.Err
}

// Taken returns all samples so far.
func (s *Samples) Taken() []metrics.Sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.taken
}

// LastQuery returns the query that was made last.
func (s *Samples) LastQuery() metrics.Query {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.query
}

func (platform) RunsJobs(string) bool { return true }

func (platform) RunsJobsInInstances(string) bool { return true }

func (platform) IsUnreachable(*autoscaling.Instance) bool { return false }

func (platform) KeepsNames(string) bool { return true }

func (platform) ParkModes(string) []autoscaling.ParkMode {
	return []autoscaling.ParkMode{autoscaling.ParkPaused, autoscaling.ParkStopped}
}
