package v1

import (
	"context"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Engines has what compute providers know about volumes and containers, and the state does not.
type Engines interface {
	// HasVolumes reports whether the hosts of the provider can have volumes.
	HasVolumes(provider string) bool
	// ListVolumes asks a host for its volumes, with the ephemeral ones. It returns when ctx ends.
	ListVolumes(ctx context.Context, provider, host string, sizes bool) ([]HostVolume, error)
	// DeleteVolume removes a volume that a host has listed, unless it has got a user or another mark since.
	DeleteVolume(ctx context.Context, provider, host string, volume HostVolume) error
	// MeasureHost returns false if the host or its provider cannot be measured. It returns when ctx ends.
	MeasureHost(ctx context.Context, provider, host string) (HostUsage, bool)
	// Disks returns what this node has measured lately. The leader measures all hosts regularly.
	Disks() []explain.Disk
	// Remarks returns what this node's last listings showed. Only the leader lists hosts.
	Remarks() map[autoscaling.InstanceID]explain.Remark
	// WithoutLiveRestore returns the hosts whose engines lack it, by provider. It rests on the same listings.
	WithoutLiveRestore() map[string][]string
	// PrivatePorts has an entry for each provider that can keep ports private. It rests on the leader's last calls.
	PrivatePorts() map[string]explain.PrivatePorts
	// Problems returns what only the administrator of a platform can repair, by provider. It rests on the same listings.
	Problems() map[string][]string
	// TemplateWarnings returns what the provider finds doubtful in a valid template.
	TemplateWarnings(t *autoscaling.Template) []string
}

// HostVolume is a volume as its host reports it.
type HostVolume struct {
	Name      string
	Users     []VolumeUser
	SizeBytes *int64 // nil: unknown
	Mark      string // of a move: "incomplete", "replaced" or none
	// KeptFor is the full name of the exclusive group for whose KeptPath the provider keeps the volume, if it does.
	KeptFor   string
	KeptPath  string
	KeptBelow string
	// LastGroup is the full name of the exclusive group that gets the volume at LastPath without naming it, if one does.
	LastGroup string
	LastPath  string
	// EphemeralPath is where its container mounts a volume that is removed with it.
	EphemeralPath string
}

func (v HostVolume) mark() pb.Volume_Mark {
	return pb.Volume_Mark(pb.Volume_Mark_value[strings.ToUpper(v.Mark)])
}

// VolumeUser is a container that mounts a volume. Cluster and Instance are empty unless an instance has it.
type VolumeUser struct {
	Name     string
	Cluster  string
	Group    string // full name; also empty for an attached container
	Instance string
	Writable bool
	Running  bool
}

func (a *api) remarks() map[autoscaling.InstanceID]explain.Remark {
	if a.engines == nil {
		return nil
	}
	return a.engines.Remarks()
}

func (a *api) disks() []explain.Disk {
	if a.engines == nil {
		return nil
	}
	return a.engines.Disks()
}

func (a *api) withoutLiveRestore() map[string][]string {
	if a.engines == nil {
		return nil
	}
	return a.engines.WithoutLiveRestore()
}

func (a *api) privatePorts() map[string]explain.PrivatePorts {
	if a.engines == nil {
		return nil
	}
	return a.engines.PrivatePorts()
}

func (a *api) platformProblems() map[string][]string {
	if a.engines == nil {
		return nil
	}
	return a.engines.Problems()
}

func (a *api) warnOfTemplate(ctx context.Context, configuration string, t *autoscaling.Template) {
	if a.engines == nil {
		return
	}
	warnings := a.engines.TemplateWarnings(t)
	for _, warning := range warnings[:min(len(warnings), 20)] { // clients limit the size of headers
		rpc.Warn(ctx, "configuration "+configuration+": "+warning)
	}
}
