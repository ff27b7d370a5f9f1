package server

import (
	"context"
	"github.com/asctl/as/internal/scheduler/diskwatch"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc/v1"
)

// engines implements v1.Engines with the compute providers, by name. Images choose paths, so these are cleaned.
type engines struct {
	compute map[string]providers.Compute
	disks   *diskwatch.Watch
}

func (e engines) HasVolumes(provider string) bool {
	_, ok := e.compute[provider].(providers.VolumeLister)
	return ok
}

func (e engines) ListVolumes(
	ctx context.Context, provider, host string, sizes bool,
) (volumes []v1.HostVolume, _ error) {
	lister, ok := e.compute[provider].(providers.VolumeLister)
	if !ok {
		return nil, nil
	}
	listed, err := lister.ListVolumes(ctx, host, providers.VolumeQuery{Sizes: sizes, Ephemeral: true})
	for _, v := range listed {
		volume := v1.HostVolume{Name: v.Name, SizeBytes: v.SizeBytes, Mark: string(v.Mark)}
		if v.Kept != nil {
			volume.KeptFor = v.Kept.Group
			volume.KeptPath = text.Line(v.Kept.Path)
			volume.KeptBelow = v.Kept.Below
		}
		if v.LastMount != nil {
			volume.LastGroup = v.LastMount.Group
			volume.LastPath = text.Line(v.LastMount.Path)
		}
		volume.EphemeralPath = text.Line(v.EphemeralPath)
		for _, u := range v.Users {
			volume.Users = append(volume.Users, v1.VolumeUser{
				Name: u.Name, Cluster: u.Cluster, Group: u.Group, Instance: u.Instance, Writable: u.Writable, Running: u.Running,
			})
		}
		volumes = append(volumes, volume)
	}
	return volumes, err
}

// deleteTimeout is how long a host may take to remove the files of a volume.
const deleteTimeout = 10 * time.Minute

func (e engines) DeleteVolume(ctx context.Context, provider, host string, volume v1.HostVolume) error {
	mover, ok := e.compute[provider].(providers.VolumeMover)
	if !ok {
		return autoscaling.Errorf(autoscaling.WrongState, "provider %s cannot delete volumes", provider)
	}
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	err := mover.DeleteVolume(ctx, host, volume.Name, providers.VolumeMark(volume.Mark))
	switch {
	case err == nil:
		return nil
	case providers.ClassOf(err) == providers.Conflict:
		return autoscaling.Errorf(autoscaling.InUse, "%s", text.Line(err.Error()))
	}
	return autoscaling.Errorf(autoscaling.WrongState, "%s; the volume may be deleted in part: try again", text.Line(err.Error()))
}

func (e engines) MeasureHost(ctx context.Context, provider, host string) (v1.HostUsage, bool) {
	usage, err := e.disks.Measure(ctx, provider, host)
	return v1.HostUsage(usage), err == nil
}

func (e engines) Disks() []explain.Disk { return e.disks.Disks() }

// watchDisks measures the disks of all hosts, for one term of leadership.
func (n *Node) watchDisks(ctx context.Context) {
	n.disks.Run(ctx, func() []*autoscaling.Host {
		v := n.cluster.View()
		if v.Hold() != nil { // the hosts may be another cluster's
			return nil
		}
		return slices.Collect(v.Hosts(""))
	})
}

func (e engines) Remarks() map[autoscaling.InstanceID]explain.Remark {
	remarks := map[autoscaling.InstanceID]explain.Remark{}
	for _, compute := range e.compute {
		advisor, ok := compute.(providers.Advisor)
		if !ok {
			continue
		}
		for _, r := range advisor.Remarks() {
			remark := explain.Remark{CheckNeverRuns: r.CheckNeverRuns}
			for _, v := range r.Unnamed {
				remark.Unnamed = append(remark.Unnamed, explain.UnnamedVolume{Name: v.Name, Path: text.Line(v.Path), Below: v.Below})
			}
			remarks[autoscaling.InstanceID(r.Instance)] = remark
		}
	}
	return remarks
}

func (e engines) WithoutLiveRestore() map[string][]string {
	hosts := map[string][]string{}
	for name, compute := range e.compute {
		if advisor, ok := compute.(providers.RestartAdvisor); ok {
			hosts[name] = advisor.WithoutLiveRestore()
		}
	}
	return hosts
}

func (e engines) Problems() map[string][]string {
	problems := map[string][]string{}
	for name, compute := range e.compute {
		if reporter, ok := compute.(providers.ProblemReporter); ok {
			problems[name] = reporter.Problems()
		}
	}
	return problems
}

func (e engines) TemplateWarnings(t *autoscaling.Template) []string {
	advisor, ok := e.compute[t.Provider].(providers.Advisor)
	if !ok {
		return nil
	}
	return advisor.SpecWarnings(plan.TemplateSpec(t))
}
