package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestTheLeaderShowsTheHourlyPriceOfAGroup(t *testing.T) {
	tier.Long(t)
	withRules(t, options{limits: hoursOfRules}, 0, 4, nil, func(t *testing.T, f ruled) {
		const metric = "autoscaling_group_hourly_price"
		f.eventually(time.Minute, "the machines serve", func() bool {
			return f.inState(f.web, autoscaling.InService) == 4 && f.View().ProviderStore("sim") != nil
		})
		if price, ok := f.gauge(metric); ok {
			t.Errorf("machines without a price cost %v", price)
		}
		f.must(func(tx *fsm.Tx) error {
			types := []autoscaling.MachineType{{Name: autoscaling.DefaultMachineType, HourlyPrice: 0.25}}
			reports.RecordCatalog(tx, "sim", autoscaling.Catalog{Currency: "EUR", Types: types})
			return nil
		})
		if price, _ := f.gauge(metric); price != 1 {
			t.Errorf("four machines cost %v", price)
		}
		f.resign()
		if price, ok := f.gauge(metric); ok {
			t.Errorf("a follower shows %v", price)
		}
	})
}

func TestThePeakBehindAScaleOutIsStoredBeforeItsSlotEnds(t *testing.T) {
	tier.Long(t)
	withRules(t, options{limits: hoursOfRules}, 0, 4, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "cpu", tracks(80, false))
		f.serve(260, f.Now().Truncate(autoscaling.Slot).Add(2*autoscaling.Slot+time.Minute).Sub(f.Now()))
		slot := f.Now().Truncate(autoscaling.Slot)
		newest := func() autoscaling.HistorySlot {
			history := slices.Collect(f.View().History(f.web))
			return history[len(history)-1]
		}
		f.serve(380, 2*time.Minute)
		if s := newest(); s.Start != slot || s.PeakLoad <= 320 {
			t.Errorf("after the scale-out, the newest slot is %+v", s)
		}
		f.serve(260, 3*time.Minute)
		if s := newest(); s.Start != slot || s.PeakLoad < 379 || s.Load > 330 {
			t.Errorf("at its end, the slot is %+v", s)
		}
	})
}
