package app

import (
	"testing"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestHostThatLacksNamesHoldsAWaitAndFailsItUnlessItIsOnlyLate(t *testing.T) {
	for reason, wantsFailure := range map[string]bool{"NAMES_NOT_SET": true, "NAMES_LATE": false} {
		condition := &pb.Condition{Type: "RELAY_FAILING", Reason: reason, Message: "host h2"}
		doubts := []*pb.Readiness_Doubt{relayDoubt(&pb.Group{Name: "namespaces/default/groups/web"}, condition)}
		check := readyCheck{demand: demandVersion}
		start := time.Unix(0, 0)
		if v, err := check.weigh(doubts, start); v.ready || err != nil {
			t.Errorf("%s: at first, the verdict is %+v, %v", reason, v, err)
		}
		v, err := check.weigh(doubts, start.Add(2*retryTimeout))
		if v.ready || (err != nil) != wantsFailure {
			t.Errorf("%s: later, the verdict is %+v, %v", reason, v, err)
		}
	}
}
