package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

func TestAShortageOfConnectionsIsTheCauseOfWhatItCanExplain(t *testing.T) {
	const shortage = "db is full"
	for reason, isUsedUp := range map[string]bool{
		autoscaling.ConnectionsUsedUp: true, autoscaling.ConnectionsTooFewLeft: false,
	} {
		s := newState(t)
		g := webGroup()
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
		g.Conditions = []autoscaling.Condition{{Type: autoscaling.ConditionConnectionsLow, Reason: reason, Message: shortage}}
		s.do(t, func(tx *fsm.Tx) {
			tx.PutGroup(g)
			spec := &autoscaling.InstanceSpec{Group: web}
			tx.PutInstance(&autoscaling.Instance{InstanceSpec: spec, ID: "i-00000000000000001", State: autoscaling.InService})
		})
		want := func(cause string, blamed bool) {
			t.Helper()
			if strings.HasPrefix(strings.ToLower(cause), shortage) != blamed {
				t.Errorf("with %s, a cause is %q", reason, cause)
			}
		}
		causeOf := func(n note.Note) string { return launchFailure(s.reader(), g, n).cause().sentence }

		want(causeOf(note.MachineEnded("exit status 1")), true)
		want(causeOf(note.Text("pull access denied for shop")), false)
		want(causeOf(note.UnhealthyLoop(3, "1m", note.ProbesFailed(3, "status 500"))), isUsedUp)
		failing := func(autoscaling.UID) Requests { return Requests{All: 100, Errors: 42} }
		want(RequestFindings(s.reader(), s.reader().Groups(""), failing)[0].Cause, isUsedUp)
		queued := func(autoscaling.UID) Requests { return Requests{Queue: Queue{Queued: 200, Wait: 5 * time.Second}} }
		next := RequestFindings(s.reader(), s.reader().Groups(""), queued)[0].Next
		if strings.Contains(next, "would not help") != isUsedUp {
			t.Errorf("with %s, the advice for a queue is %q", reason, next)
		}
	}
}
