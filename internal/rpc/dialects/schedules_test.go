package dialects

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestATaskOfThePastIsRefused(t *testing.T) {
	past := timestamppb.New(time.Now().Add(-time.Hour))
	for field, task := range map[string]*pb.ScheduledTask{
		"start_time": {StartTime: past},
		"end_time":   {EndTime: past, Recurrence: &pb.ScheduledTask_Cron{Cron: "@daily"}},
	} {
		_, err := Create(t.Context(), &Call{}, "namespaces/default/groups/web", "old", task)
		if err == nil || AsError(err).Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}
}
