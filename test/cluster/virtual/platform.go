package virtual

import (
	"context"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
)

// platform gives the operations the true state of the providers, which are in the same
// process.
type platform struct{ w *World }

func (platform) HasEndpoints(*autoscaling.Template) bool { return false }

func (p platform) ValidateTemplate(t *autoscaling.Template) error {
	if t.Provider != CloudName {
		return fmt.Errorf("there is no compute provider %q", t.Provider)
	}
	return p.w.Cloud.ValidateSpec(plan.TemplateSpec(t))
}

func (p platform) Pool(provider, pool string) assess.PoolStatus {
	if provider != BalancerName {
		return assess.PoolStatus{Problem: note.BalancerMissing(provider)}
	}
	found, err := p.w.Pools.CheckPool(context.Background(), pool)
	return assess.PoolStatus{HasHealthCheck: found.HasHealthCheck, Problem: sentence(err)}
}

func (p platform) AccessList(provider, list string) assess.ListStatus {
	if provider != ListsName {
		return assess.ListStatus{Problem: note.ListProviderMissing(provider)}
	}
	return assess.ListStatus{Problem: sentence(p.w.Lists.CheckList(context.Background(), list))}
}

// Machine reads the machine directly from the cloud.
func (p platform) Machine(provider, machineID string) assess.MachineStatus {
	m, err := p.w.Cloud.Inspect(context.Background(), "", machineID)
	return plan.Inspected(provider, machineID, m, err)
}

func (p platform) UnusedField(*autoscaling.Template) (string, bool) { return "", false }

func (p platform) HasCompute(string) bool { return true }

func (p platform) ParkModes(string) []autoscaling.ParkMode {
	return []autoscaling.ParkMode{autoscaling.ParkPaused, autoscaling.ParkStopped, autoscaling.ParkSaved}
}

func (p platform) MetricSource(string) assess.MetricSource { return assess.MetricSource{} }

func (p platform) Load(autoscaling.InstanceID) (float64, bool) { return 0, false }

func (p platform) Clients(autoscaling.InstanceID) autoscaling.Clients { return autoscaling.Clients{} }

// CheckPool and CheckList have nothing to refresh.

func (p platform) CheckPool(_ context.Context, provider, pool string) assess.PoolStatus {
	return p.Pool(provider, pool)
}

func (p platform) CheckList(_ context.Context, provider, list string) assess.ListStatus {
	return p.AccessList(provider, list)
}

func sentence(err error) note.Note {
	if err == nil {
		return ""
	}
	return note.Text(err.Error())
}

// RunsJobs holds for the only provider, a simulated one.
func (platform) RunsJobs(string) bool { return true }

func (platform) RunsJobsInInstances(string) bool { return true }

func (platform) KeepsNames(string) bool { return true }

func (platform) IsUnreachable(*autoscaling.Instance) bool { return false }
