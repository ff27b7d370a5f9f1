package autoscaling

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// everyZone returns each zone twice: from the system's data, and from Go's, which lists fewer transitions.
func everyZone(t *testing.T) (zones []*time.Location) {
	root, err := exec.Command("go", "env", "GOROOT").Output() // a build with -trimpath does not know it
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib/time/zoneinfo.zip"))
	if err != nil {
		t.Skip("NOT TESTED: this distribution of Go has no zone data: ", err)
	}
	defer archive.Close()
	for _, file := range archive.File {
		data, err := fs.ReadFile(archive, file.Name)
		if err != nil {
			t.Fatal(err)
		}
		own, err := time.LoadLocationFromTZData("Go's "+file.Name, data)
		if err != nil {
			t.Fatal(err)
		}
		system, err := ParseZone(file.Name)
		if err != nil {
			t.Fatal(err)
		}
		zones = append(zones, own, system)
	}
	return zones
}

// naiveNext reads the local clock until it first reaches a minute that matches. A minute is too long a step only
// while the offset has seconds, and an hour is short enough far from a day that matches.
func naiveNext(c Cron, after time.Time) time.Time {
	clock := func(at time.Time) time.Time {
		_, offset := at.In(c.zone).Zone()
		return at.UTC().Add(time.Duration(offset) * time.Second)
	}
	at := after.Add(-48 * time.Hour).Truncate(time.Minute)
	reached := clock(at).Truncate(time.Minute)
	for {
		if !c.matchesDay(reached) && !c.matchesDay(reached.AddDate(0, 0, 1)) && !c.matchesDay(reached.AddDate(0, 0, 2)) {
			at = at.Add(time.Hour)
			reached = clock(at).Truncate(time.Minute)
			continue
		}
		at = at.Add(time.Minute - time.Duration(max(at.Second(), clock(at).Second()))*time.Second)
		for !reached.Add(time.Minute).After(clock(at)) {
			reached = reached.Add(time.Minute)
			if c.matchesDay(reached) && c.matchesMinute(reached.Hour()*60+reached.Minute()) && at.After(after) {
				return at
			}
		}
	}
}

func drawCron(t *rapid.T) string {
	var fields []string
	for _, limits := range [][2]int{{0, 59}, {0, 23}, {1, 31}, {1, 12}, {0, 7}} {
		number := rapid.IntRange(limits[0], limits[1])
		a, b := number.Draw(t, "a"), number.Draw(t, "b")
		fields = append(fields, rapid.SampledFrom([]string{
			"*", "*", "*", fmt.Sprint(a), fmt.Sprintf("%d,%d", a, b), fmt.Sprintf("%d-%d", a, b), fmt.Sprintf("*/%d", a/2+1),
		}).Draw(t, "field"))
	}
	return strings.Join(fields, " ")
}

func TestCronAgreesWithANaiveSearchFrom1970To2200(t *testing.T) {
	zones := everyZone(t)
	rapid.Check(t, func(t *rapid.T) {
		expression := drawCron(t)
		c, err := ParseCron(expression, "")
		if err != nil {
			t.Skip(err)
		}
		c.zone = zones[rapid.IntRange(0, len(zones)-1).Draw(t, "zone")]
		year := rapid.IntRange(1970, 2200).Draw(t, "year")
		anyDay := time.Date(year, 1, rapid.IntRange(3, 366).Draw(t, "day"), 0, 0, 0, 0, c.zone)
		_, transition := anyDay.ZoneBounds()
		endOfLeapYear := time.Date((year+3)/4*4, 12, 31, 0, 0, 0, 0, time.UTC)
		shift := time.Duration(rapid.IntRange(-86400, 86400).Draw(t, "seconds")) * time.Second
		for _, near := range []time.Time{anyDay, transition, endOfLeapYear} {
			if near.IsZero() {
				continue
			}
			after := near.Add(shift)
			if got, want := c.Next(TimeOf(after)), TimeOf(naiveNext(c, after)); got != want {
				t.Fatalf("%q in %s after %s: %s, want %s", expression, c.zone, after, got, want)
			}
		}
	})
}

func TestCronRunsOnTheLastDayOfALeapYearInEveryZone(t *testing.T) {
	c, err := ParseCron("0 8 * * *", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, c.zone = range everyZone(t) {
		for _, year := range []int{2024, 2028, 2040, 2196} {
			want := time.Date(year, 12, 31, 8, 0, 0, 0, c.zone)
			if got := c.Next(TimeOf(want.Add(-time.Hour))); got != TimeOf(want) {
				t.Errorf("%s: %s, want %s", c.zone, got, want)
			}
		}
	}
}

// instant relies on this.
func TestNoZoneChangesItsOffsetTwiceWithinReach(t *testing.T) {
	for _, zone := range everyZone(t) {
		var changed time.Time
		for at := time.Unix(0, 0).In(zone); at.Year() < 2100; {
			_, end := at.ZoneBounds()
			if !end.After(at) {
				break // a yearly rule follows, or nothing
			}
			if offsetAt(end, zone) != offsetAt(at, zone) {
				if end.Sub(changed) <= 2*maxOffset {
					t.Errorf("%s changes at %s and at %s", zone, changed, end)
				}
				changed = end
			}
			at = end
		}
	}
}
