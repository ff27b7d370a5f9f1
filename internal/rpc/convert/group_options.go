package convert

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func readRollout(m *pb.Rollout) *autoscaling.Rollout {
	if m == nil {
		return nil
	}
	d := autoscaling.DefaultRollout()
	return &autoscaling.Rollout{
		OnChange:         m.GetOnChange() == pb.Rollout_REFRESH,
		Canaries:         ValueOr(m.Canaries, d.Canaries),
		Checkpoints:      append([]int32(nil), m.GetCheckpoints()...),
		CheckpointDelay:  DurationOr(m.GetCheckpointDelay(), d.CheckpointDelay),
		RequireApproval:  m.GetRequireApproval(),
		BakeTime:         DurationOr(m.GetBakeTime(), d.BakeTime),
		MaxErrorPercent:  ValueOr(m.MaxErrorPercent, d.MaxErrorPercent),
		MaxLatencyFactor: m.GetMaxLatencyFactor(),
		AutoRollback:     ValueOr(m.AutoRollback, d.AutoRollback),
		PreDeploy:        JobSpec(m.GetPreDeploy()),
		Watch:            append([]string(nil), m.GetWatch()...),
		ProbePath:        m.GetProbePath(),
	}
}

// JobSpec reads a job, which may be nil.
func JobSpec(m *pb.JobSpec) *autoscaling.JobSpec {
	if m == nil {
		return nil
	}
	return &autoscaling.JobSpec{
		Command: m.GetCommand(), Timeout: m.GetTimeout().AsDuration(), InInstance: m.GetInInstance(),
		OwnCommand: m.GetOwnCommand(), EachChange: m.GetEachChange(),
		User: m.GetUser(), WorkingDir: m.GetWorkingDir(), Env: m.GetEnv(), SecretEnv: m.GetSecretEnv(),
	}
}

func readWarmPool(m *pb.WarmPool) *autoscaling.WarmPoolSpec {
	if m == nil {
		return nil
	}
	return &autoscaling.WarmPoolSpec{
		Size: m.GetSize(), Reuse: m.GetReuse(),
		Mode: cmp.Or(EnumName[pb.WarmPool_Mode, autoscaling.ParkMode](m.GetMode()), autoscaling.ParkPaused),
	}
}

func readScaleToZero(m *pb.ScaleToZero) *autoscaling.ScaleToZero {
	if m == nil {
		return nil
	}
	return &autoscaling.ScaleToZero{
		IdleTime:    m.GetIdleTime().AsDuration(),
		HoldTimeout: DurationOr(m.GetHoldTimeout(), autoscaling.DefaultHoldTimeout),
		QuietPaths:  append([]string(nil), m.GetQuietPaths()...),
	}
}

func readHostGroup(m *pb.HostGroup) *autoscaling.HostGroup {
	if m == nil {
		return nil
	}
	size := func(m *pb.Host_Reserved) autoscaling.Reserved {
		return autoscaling.Reserved{CPUMillis: int64(m.GetCpuMillis()), MemoryMiB: int64(m.GetMemoryMib())}
	}
	g := autoscaling.DefaultHostGroup()
	g.Provider, g.Labels, g.Spare, g.AllowPublicAddress = m.Provider, m.Labels, size(m.Spare), m.AllowPublicAddress
	g.Namespaces = append([]string(nil), m.Namespaces...)
	g.ScaleInAfter = DurationOr(m.ScaleInAfter, g.ScaleInAfter)
	if m.Reserved != nil {
		g.Reserved = size(m.Reserved)
	}
	return &g
}
