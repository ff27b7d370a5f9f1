package scheduler

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// In Berlin, summer time began on 26 March 2000 at 01:00 UTC, which is 03:00 there.
func TestAgeWaitsForTheWindowAcrossLeadersAndSummerTime(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		sleepUntil := func(day, hour, minute int) {
			time.Sleep(time.Until(time.Date(2000, time.March, day, hour, minute, 0, 0, time.UTC)))
			synctest.Wait()
		}
		sleepUntil(25, 7, 0)
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 3, func(s *autoscaling.GroupSpec) {
			s.MaxInstanceLifetime = 4 * time.Hour
			s.MaintenanceWindow = &autoscaling.MaintenanceWindow{Cron: "0 3 * * *", TimeZone: "Europe/Berlin", Duration: 2 * time.Hour}
		})
		wantLaunched := func(want int, when string) {
			t.Helper()
			if n := f.launched(g); int(n) != want || f.inState(g, autoscaling.InService) != 3 {
				t.Fatalf("%s: %d were launched, want %d\n%s", when, n, want, f.dump())
			}
		}

		sleepUntil(25, 11, 0)
		wantLaunched(3, "at noon")
		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.SetInstanceHealth(tx, control.SetInstanceHealthRequest{
				Group: control.GroupName{Namespace: "default", ID: "web"}, Instance: string(f.instances(g)[0].ID),
				Health: autoscaling.HealthUnhealthy,
			})
			return err
		})
		sleepUntil(25, 11, 2)
		wantLaunched(4, "after a repair")

		sleepUntil(25, 20, 0)
		f.lead()
		sleepUntil(26, 0, 59)
		wantLaunched(4, "before the window")
		sleepUntil(26, 1, 10)
		wantLaunched(7, "in the window")
	})
}
