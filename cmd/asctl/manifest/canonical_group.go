package manifest

import (
	"cmp"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// canonicalGroupOptions fills in the defaults of optional messages, such as rollout, as the server does. They
// matter for an empty message, which is compared as a whole, and for zero values that stand for a default.
func canonicalGroupOptions(m *pb.Group) {
	if r := m.Rollout; r != nil {
		d := autoscaling.DefaultRollout()
		r.OnChange = cmp.Or(r.OnChange, pb.Rollout_NONE)
		r.Canaries = cmp.Or(r.Canaries, &d.Canaries)
		r.CheckpointDelay = cmp.Or(r.CheckpointDelay, durationpb.New(d.CheckpointDelay))
		r.BakeTime = cmp.Or(r.BakeTime, durationpb.New(d.BakeTime))
		r.MaxErrorPercent = cmp.Or(r.MaxErrorPercent, &d.MaxErrorPercent)
		r.AutoRollback = cmp.Or(r.AutoRollback, &d.AutoRollback)
	}
	if c := m.BusyCheck; c != nil {
		c.MaxBusyTime = cmp.Or(c.MaxBusyTime, durationpb.New(autoscaling.DefaultMaxBusyTime))
	}
	if w := m.MaintenanceWindow; w != nil {
		w.Cron = convert.Cron(w.Cron)
		w.TimeZone = cmp.Or(w.TimeZone, "UTC")
	}
	if m.Exclusive {
		m.ReplaceUnknown = new(false)
	}
	if m.HostGroup != nil {
		least, most := autoscaling.HostMaintenance().Percents()
		m.Maintenance = &pb.Group_Maintenance{MinHealthyPercent: &least, MaxHealthyPercent: &most}
	}
	if p := m.WarmPool; p != nil {
		p.Mode = cmp.Or(p.Mode, pb.WarmPool_PAUSED)
	}
	if z := m.ScaleToZero; z != nil {
		z.IdleTime = cmp.Or(z.IdleTime, durationpb.New(0))
		z.HoldTimeout = cmp.Or(z.HoldTimeout, durationpb.New(autoscaling.DefaultHoldTimeout))
	}
}

// canonicalQueue spells the settings of the queue and the check as the server does. Mistakes are left to the server.
func canonicalQueue(b *pb.Group_Balancer) {
	if c, err := convert.Concurrency(b.Concurrency); err == nil {
		b.Concurrency = convert.ConcurrencyValue(c)
	}
	if b.HealthTimeout.AsDuration() == 0 {
		b.HealthTimeout = nil
	}
	if b.QueueTimeout.AsDuration() == 0 {
		b.QueueTimeout = nil
	}
}
