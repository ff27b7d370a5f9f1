package convert

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func readBusyCheck(m *pb.BusyCheck) *autoscaling.BusyCheck {
	if m == nil {
		return nil
	}
	return &autoscaling.BusyCheck{
		Command: m.GetCommand(), HTTPPath: m.GetHttp(), Port: m.GetPort(), Metric: m.GetMetric(),
		MaxBusyTime: DurationOr(m.GetMaxBusyTime(), autoscaling.DefaultMaxBusyTime), ReplaceSilent: m.GetReplaceSilent(),
	}
}

// BusyCheckMessage returns the message of a check, which may be nil.
func BusyCheckMessage(c *autoscaling.BusyCheck) *pb.BusyCheck {
	if c == nil {
		return nil
	}
	return &pb.BusyCheck{
		Command: c.Command, Http: c.HTTPPath, Port: c.Port, Metric: c.Metric, MaxBusyTime: durationpb.New(c.MaxBusyTime),
		ReplaceSilent: c.ReplaceSilent,
	}
}
