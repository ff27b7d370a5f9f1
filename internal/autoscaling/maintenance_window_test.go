package autoscaling

import (
	"errors"
	"strings"
	"testing"
	"time"
)

// In 2027, Berlin's clocks skip 02:00 to 03:00 on 28 March, and repeat that hour on 31 October. Both happen at 01:00 UTC.
func TestAMaintenanceWindowOpensByTheLocalClock(t *testing.T) {
	const nightly, changing = "0 3 * * *", "30 2 * * *"
	parse := func(s string) Time {
		at, err := time.Parse(time.DateTime, "2027-"+s)
		if err != nil {
			t.Fatal(err)
		}
		return TimeOf(at)
	}
	for _, c := range []struct {
		name, cron string
		duration   time.Duration
		from, want string // in UTC
	}{
		{"before it", nightly, 2 * time.Hour, "01-10 01:59:59", "01-10 02:00:00"},
		{"at its start", nightly, 2 * time.Hour, "01-10 02:00:00", "01-10 02:00:00"},
		{"at its last instant", nightly, 2 * time.Hour, "01-10 03:59:59.999999", "01-10 03:59:59.999999"},
		{"at its end", nightly, 2 * time.Hour, "01-10 04:00:00", "01-11 02:00:00"},
		{"across midnight", "0 23 * * *", 3 * time.Hour, "01-11 00:30:00", "01-11 00:30:00"},
		{"windows overlap", nightly, 25 * time.Hour, "01-11 03:00:00", "01-11 03:00:00"},
		{"windows touch", "* * * * *", time.Minute, "01-10 12:00:00", "01-10 12:00:00"},
		{"into summer time", nightly, 2 * time.Hour, "03-27 11:00:00", "03-28 01:00:00"},
		{"out of summer time", nightly, 2 * time.Hour, "10-30 10:00:00", "10-31 02:00:00"},
		{"a skipped start is at the change", changing, time.Hour, "03-27 11:00:00", "03-28 01:00:00"},
		{"a skipped start has the whole duration", changing, time.Hour, "03-28 01:59:59", "03-28 01:59:59"},
		{"after a skipped start", changing, time.Hour, "03-28 02:00:00", "03-29 00:30:00"},
		{"a repeated start opens the first time", changing, 20 * time.Minute, "10-30 10:00:00", "10-31 00:30:00"},
		{"a repeated start opens only once", changing, 20 * time.Minute, "10-31 00:50:00", "11-01 01:30:00"},
		{"closed at the repeated time", changing, 20 * time.Minute, "10-31 01:35:00", "11-01 01:30:00"},
		{"open across the repetition", changing, time.Hour, "10-31 01:29:59", "10-31 01:29:59"},
		{"the duration is elapsed time", changing, time.Hour, "10-31 01:30:00", "11-01 01:30:00"},
	} {
		w := &MaintenanceWindow{Cron: c.cron, TimeZone: "Europe/Berlin", Duration: c.duration}
		if got := w.OpenFrom(parse(c.from)); got != parse(c.want) {
			t.Errorf("%s: open from %s, want %s", c.name, got, parse(c.want))
		}
	}
}

func TestOpenFromKeepsTheTimeWithoutAWindowOrAnInstant(t *testing.T) {
	var none *MaintenanceWindow
	if got := none.OpenFrom(7); got != 7 {
		t.Errorf("without a window: %d", got)
	}
	if got := (&MaintenanceWindow{Cron: "0 3 * * *", Duration: time.Hour}).OpenFrom(Never); got != Never {
		t.Errorf("from Never: %s", got)
	}
}

func TestAMaintenanceWindowLoadsItsZoneOnce(t *testing.T) {
	w := &MaintenanceWindow{Cron: "@daily", TimeZone: "Asia/Tokyo", Duration: time.Hour}
	earlier, _ := w.starts()
	later, err := w.starts()
	if err != nil || later.zone != earlier.zone {
		t.Errorf("zones %p and %p, error %v", earlier.zone, later.zone, err)
	}
}

func TestAWrongMaintenanceWindowIsRefusedWithItsField(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		cron, zone     string
		duration       time.Duration
		field, problem string // "": it is valid
	}{
		{"0 3 * * *", "Europe/Berlin", 2 * time.Hour, "", ""},
		{"* * * * *", "", time.Minute, "", ""},
		{"@monthly", "Europe/Berlin", time.Minute, "", ""},
		{"0 3 31 * *", "", 29 * day, "", ""},
		{"0 0,23 31 * *", "", 28*day + time.Hour, "", ""},
		{"", "", time.Hour, "cron", "is required"},
		{"0 25 * * *", "", time.Hour, "cron", "not valid as the hour"},
		{"0 3 30 2 *", "", time.Hour, "cron", "never runs"},
		{"0 3 * * *", "Europe/Bonn", time.Hour, "time_zone", "not an IANA time zone"},
		{"0 3 * * *", "", 0, "duration", "is required"},
		{"0 3 * * *", "", -time.Hour, "duration", "must be between 1m"},
		{"0 3 * * *", "", 59 * time.Second, "duration", "must be between 1m"},
		{"0 3 * * *", "", 32 * day, "duration", "must be between 1m"},
		{"0 3 31 * *", "", 29*day - time.Minute, "cron", "up to 33 days"},
		{"0 3 29 * *", "", time.Hour, "cron", "up to 59 days"},
		{"0 3 29 2 *", "", time.Hour, "cron", "up to 1461 days"},
		{"0 3 * 1-11 *", "", time.Minute, "", ""},
		{"0 3 * 1,3-12 MON", "", 3 * day, "cron", "up to 39 days"}, // only if a February has five Mondays
		{"@yearly", "", time.Hour, "cron", "up to 366 days"},
	} {
		g := DefaultGroupSpec()
		g.MaintenanceWindow = &MaintenanceWindow{Cron: c.cron, TimeZone: c.zone, Duration: c.duration}
		err := ValidateGroup(&g)
		if c.field == "" {
			if err != nil {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		e, ok := errors.AsType[*Error](err)
		if !ok || e.Field != "maintenance_window."+c.field || !strings.Contains(e.Message, c.problem) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func BenchmarkMaintenanceWindow(b *testing.B) {
	g := &GroupSpec{MaintenanceWindow: &MaintenanceWindow{Cron: "* * * * *", TimeZone: "Europe/Berlin", Duration: time.Hour}}
	b.Run("check", func(b *testing.B) {
		for b.Loop() {
			_ = checkMaintenanceWindow(g)
		}
	})
	b.Run("OpenFrom", func(b *testing.B) {
		noon := TimeOf(time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC))
		for b.Loop() {
			g.MaintenanceWindow.OpenFrom(noon)
		}
	})
}
