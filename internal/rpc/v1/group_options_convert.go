package v1

import (
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func rolloutMessage(r *autoscaling.Rollout) *pb.Rollout {
	if r == nil {
		return nil
	}
	m := &pb.Rollout{
		OnChange: pb.Rollout_NONE, Canaries: new(r.Canaries), Checkpoints: r.Checkpoints,
		CheckpointDelay: duration(r.CheckpointDelay), RequireApproval: r.RequireApproval, BakeTime: duration(r.BakeTime),
		MaxErrorPercent: new(r.MaxErrorPercent), MaxLatencyFactor: r.MaxLatencyFactor, AutoRollback: new(r.AutoRollback),
		PreDeploy: jobSpecMessage(r.PreDeploy), Watch: r.Watch, ProbePath: r.ProbePath,
	}
	if r.OnChange {
		m.OnChange = pb.Rollout_REFRESH
	}
	return m
}

func warmPoolMessage(p *autoscaling.WarmPoolSpec) *pb.WarmPool {
	if p == nil {
		return nil
	}
	return &pb.WarmPool{Size: p.Size, Mode: enum[pb.WarmPool_Mode](pb.WarmPool_Mode_value, string(p.Mode)), Reuse: p.Reuse}
}

func scaleToZeroMessage(z *autoscaling.ScaleToZero) *pb.ScaleToZero {
	if z == nil {
		return nil
	}
	return &pb.ScaleToZero{IdleTime: duration(z.IdleTime), HoldTimeout: duration(z.HoldTimeout), QuietPaths: z.QuietPaths}
}

func hostGroupMessage(g *autoscaling.HostGroup) *pb.HostGroup {
	if g == nil {
		return nil
	}
	return &pb.HostGroup{
		Provider: g.Provider, Labels: g.Labels, Reserved: reservedMessage(g.Reserved), Spare: reservedMessage(g.Spare),
		ScaleInAfter: duration(g.ScaleInAfter), AllowPublicAddress: g.AllowPublicAddress, Namespaces: g.Namespaces,
	}
}

func reservedMessage(r autoscaling.Reserved) *pb.Host_Reserved {
	return &pb.Host_Reserved{CpuMillis: int32(r.CPUMillis), MemoryMib: int32(r.MemoryMiB)}
}
