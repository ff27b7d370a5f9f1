package convert

import (
	"cmp"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func readMaintenanceWindow(m *pb.MaintenanceWindow) *autoscaling.MaintenanceWindow {
	if m == nil {
		return nil
	}
	return &autoscaling.MaintenanceWindow{
		Cron:     Cron(m.GetCron()),
		TimeZone: cmp.Or(m.GetTimeZone(), "UTC"),
		Duration: m.GetDuration().AsDuration(),
	}
}

// MaintenanceWindowMessage returns the message of a window, which may be nil.
func MaintenanceWindowMessage(w *autoscaling.MaintenanceWindow) *pb.MaintenanceWindow {
	if w == nil {
		return nil
	}
	return &pb.MaintenanceWindow{Cron: w.Cron, TimeZone: w.TimeZone, Duration: durationpb.New(w.Duration)}
}
