package virtual

import (
	"math"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestALostLeaderAndARestoreKeepTheCostsAndSizesOfTheRunningCluster(t *testing.T) {
	tier.Long(t)
	inWorld(t, Options{Pace: 4}, func(t *testing.T, w *World) {
		w.Group("web", 0, nil)
		saved := w.Leader().View()
		w.SetDesired("web", 4)
		w.Settle(time.Minute)
		w.Kill(w.Leader())
		w.Advance(time.Minute)
		w.RestartAll()
		w.SetDesired("web", 0)
		w.Settle(time.Minute)
		want := 0.0
		for i := range w.Leader().View().FinalInstances(w.GroupRecord("web").UID) {
			want += i.EndTime.Sub(i.MachineCreateTime).Hours()
		}
		for _, step := range []fsm.Replacement{upkeep.Restore(saved), upkeep.ConfirmRestore(true, upkeep.Listed{})} {
			w.replace(step)
			w.Advance(10 * time.Second)
			v := w.Leader().View()
			hours, peak := 0.0, int32(0)
			for days := range v.CostDays("", "") {
				hours += autoscaling.CostBetween(days, 0, w.Leader().Now()).Hours
			}
			for _, s := range v.SizeSteps("default/web") {
				peak = max(peak, s.Sizes[1].High)
			}
			if !(math.Abs(hours/want-1) < 0.001) || peak != 4 {
				t.Errorf("%g hours, want %g; at most %d instances have served", hours, want, peak)
			}
		}
	})
}
