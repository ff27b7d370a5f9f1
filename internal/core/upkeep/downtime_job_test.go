package upkeep

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestANewLeaderLooksAtAJobBeforeItTimesItOut(t *testing.T) {
	w := newState(t)
	job := &autoscaling.Job{Spec: autoscaling.JobSpec{Timeout: time.Minute}}
	w.do(func(tx *fsm.Tx) {
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: "g", Job: job}, ID: "j-1",
			State: autoscaling.InService, RunningSince: w.Now.Add(-time.Hour),
		})
	})
	for change := range PostponeWaits(w.View().Reader, time.Hour) {
		w.do(change)
	}
	r := w.View().Reader
	for after, want := range map[time.Duration]autoscaling.JobState{0: "", time.Minute: autoscaling.JobFailed} {
		if got, _ := jobEnd(r, r.Instance("g", "j-1"), w.Now.Add(after)); got != want {
			t.Errorf("%s after the election, the result is %q, want %q", after, got, want)
		}
	}
}
