package days

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/metrics"
)

// platform describes the providers to the operations: the cloud and the queue, and no pool or access list.
type platform struct{ *metrics.Store }

func (platform) HasCompute(name string) bool                      { return name == "cloud" }
func (platform) ValidateTemplate(*autoscaling.Template) error     { return nil }
func (platform) HasEndpoints(*autoscaling.Template) bool          { return false }
func (platform) UnusedField(*autoscaling.Template) (string, bool) { return "", false }
func (platform) RunsJobs(string) bool                             { return true }
func (platform) RunsJobsInInstances(string) bool                  { return true }
func (platform) IsUnreachable(*autoscaling.Instance) bool         { return false }
func (platform) KeepsNames(string) bool                           { return false }

func (platform) ParkModes(string) []autoscaling.ParkMode {
	return []autoscaling.ParkMode{autoscaling.ParkPaused, autoscaling.ParkStopped}
}

func (platform) MetricSource(name string) assess.MetricSource {
	return assess.MetricSource{Exists: name == "queue" || name == secondQueue}
}

func (platform) Pool(provider, _ string) assess.PoolStatus {
	return assess.PoolStatus{Problem: note.BalancerMissing(provider)}
}

func (platform) AccessList(provider, _ string) assess.ListStatus {
	return assess.ListStatus{Problem: note.ListProviderMissing(provider)}
}

func (platform) Machine(string, string) assess.MachineStatus {
	return assess.MachineStatus{Reason: autoscaling.NotFound, Problem: note.Text("no machine can be attached")}
}
