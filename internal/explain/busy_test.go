package explain

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAFirstAnswerOfABusyCheckHasNoDuration(t *testing.T) {
	start := autoscaling.Time(0).Add(time.Hour)
	for _, test := range []struct {
		answer autoscaling.BusyAnswer
		lasted time.Duration
		want   string
	}{
		{autoscaling.BusyAnswer{State: autoscaling.Busy}, 0, "instance i-1 is busy"},
		{autoscaling.BusyAnswer{State: autoscaling.Busy}, time.Minute, "instance i-1 has been busy for at least 1m0s"},
		{autoscaling.BusyAnswer{State: autoscaling.BusyUnknown, Message: "why"}, 0, "instance i-1 counts as busy, because its check has failed: why"},
	} {
		test.answer.Since = start
		test.answer.Time = start.Add(test.lasted)
		if got := describeBusy(&autoscaling.Instance{ID: "i-1"}, test.answer, test.answer.Time); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
