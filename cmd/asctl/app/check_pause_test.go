package app

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// fillingGroup is a group whose one instance enters service at a time.
type fillingGroup struct {
	pb.GroupServiceClient
	full time.Time
	err  error
}

func (f fillingGroup) GetGroup(context.Context, *pb.GetGroupRequest, ...grpc.CallOption) (*pb.Group, error) {
	g := &pb.Group{DesiredCapacity: new(int32(1)), Counts: &pb.Group_Counts{Total: new(int32(1))}}
	if !time.Now().Before(f.full) {
		g.Counts.InService = new(int32(1))
	}
	return g, f.err
}

func TestPauseEndsWhenTheGroupGetsItsCapacity(t *testing.T) {
	for _, test := range []struct {
		name       string
		waited     time.Duration
		full, want time.Duration
		err        error
	}{
		{name: "during the pause", full: 90 * time.Millisecond, want: 100 * time.Millisecond},
		{name: "after some seconds", waited: 4 * time.Second, full: 90 * time.Millisecond, want: 160 * time.Millisecond},
		{name: "after a long wait", waited: time.Minute, full: 90 * time.Millisecond, want: checkPause},
		{name: "later", full: time.Minute, want: checkPause},
		{name: "before, by counts that the server doubts", want: checkPause},
		{name: "in an outage", full: 90 * time.Millisecond, err: errors.New("no leader"), want: checkPause},
	} {
		bubble.Test(t, func(t *testing.T) {
			start := time.Now()
			err := pauseUntilCapacity(t.Context(), fillingGroup{full: start.Add(test.full), err: test.err}, "web", test.waited)
			if took := time.Since(start); err != nil || took != test.want {
				t.Errorf("%s: the pause took %s and returned %v, want %s", test.name, took, err, test.want)
			}
		})
	}
}

func TestPauseIsWholeWhileAGroupWaitsForMoreThanInstances(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := &App{Now: time.Now}
		var groups []*Readiness
		for _, code := range []string{"SHORT", "STARTING"} {
			r := a.FollowReadiness("web")
			r.last.Readiness = &pb.Readiness{Doubts: []*pb.Readiness_Doubt{{Code: code, State: pb.Readiness_WAITING}}}
			groups = append(groups, r)
		}
		start := time.Now()
		err := a.PauseChecks(t.Context(), groups)
		if took := time.Since(start); err != nil || took != checkPause {
			t.Errorf("the pause took %s and returned %v, want %s", took, err, checkPause)
		}
	})
}
