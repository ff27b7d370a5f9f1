package resource

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAShortLatencyIsNotShownAsNone(t *testing.T) {
	quick := &pb.Refresh_Cohort{Requests: 9, Errors: 9, LatencyP90: durationpb.New(300 * time.Microsecond)}
	got := RefreshTraffic(&pb.Refresh{Traffic: &pb.Refresh_Traffic{New: quick}})
	if want := "new: 9 of 9 requests failed, p90 below 1ms; old: no requests"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
