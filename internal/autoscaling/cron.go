package autoscaling

import (
	"fmt"
	"sort"
	"strings"
	"time"
	_ "time/tzdata" // hosts may lack a zone database, and all nodes must agree

	cron "github.com/netresearch/go-cron"
)

// Cron is a cron expression of five fields (minute, hour, day of month, month,
// day of week) in a time zone. As in every cron, a day matches when either of
// the two day fields does, if both are restricted.
//
// The library only parses the expression. Next differs from the library's on days
// when the clocks change: a skipped local time runs at the next valid instant, and
// a repeated one runs only the first time.
type Cron struct {
	fields *cron.SpecSchedule
	zone   *time.Location
}

var cronParser = cron.MustNewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// anyValue is the bit that the parser sets for a field "*".
const anyValue = 1 << 63

// ParseCron parses an expression or one of its nicknames, such as "@daily". zone is an
// IANA name; "" is UTC.
func ParseCron(expression, zone string) (Cron, error) {
	location, err := ParseZone(zone)
	if err != nil {
		return Cron{}, err
	}
	return parseCronIn(expression, location)
}

func parseCronIn(expression string, location *time.Location) (Cron, error) {
	written, err := cronFields(expression)
	if err != nil {
		return Cron{}, err
	}
	schedule, err := cronParser.Parse(strings.Join(written, " "))
	fields, ok := schedule.(*cron.SpecSchedule)
	if err != nil || !ok {
		return Cron{}, cronProblem(expression, written)
	}
	c := Cron{fields: fields, zone: location}
	if c.Next(Never) == Never {
		return Cron{}, fmt.Errorf("%q never runs: the day does not exist", expression)
	}
	return c, nil
}

// ParseZone loads an IANA time zone; "" is UTC. It refuses "Local", which can
// differ between nodes.
func ParseZone(zone string) (*time.Location, error) {
	if zone == "" {
		return time.UTC, nil
	}
	if zone == "Local" {
		return nil, fmt.Errorf("%q is not an IANA time zone", zone)
	}
	location, err := time.LoadLocation(zone)
	if err != nil {
		return nil, fmt.Errorf("%q is not an IANA time zone", zone)
	}
	return location, nil
}

// cronHorizonDays bounds the search. The longest wait is for 29 February across a
// century year that is not a leap year.
const cronHorizonDays = 8*366 + 1

// Next returns the first run strictly after the instant, or Never.
//
// It visits local minutes in order and maps them to instants. The mapping never
// decreases, so the first instant after the given one is the next run.
func (c Cron) Next(after Time) Time {
	local := after.Std().In(c.zone)
	if after == Never {
		local = time.Unix(0, 0).In(c.zone)
	}
	year, month, day := local.Date()
	first := local.Hour()*60 + local.Minute()
	for range cronHorizonDays {
		date := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
		if c.matchesDay(date) {
			for minute := first; minute < 24*60; minute++ {
				if !c.matchesMinute(minute) {
					continue
				}
				at := TimeOf(instant(date.Add(time.Duration(minute)*time.Minute), c.zone))
				if at > after {
					return at
				}
			}
		}
		first = 0
		year, month, day = date.AddDate(0, 0, 1).Date()
	}
	return Never
}

// longestInterval returns the longest time, by the local clock, from the last run of a day to the next run.
// It visits the days of 28 years, after which leap years and days of the week repeat.
func (c Cron) longestInterval() time.Duration {
	var minutes []int
	for minute := range 24 * 60 {
		if c.matchesMinute(minute) {
			minutes = append(minutes, minute)
		}
	}
	firstToLast := time.Duration(minutes[len(minutes)-1]-minutes[0]) * time.Minute
	var longest time.Duration
	var previous time.Time
	for date := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC); date.Year() <= 2028; date = date.Add(24 * time.Hour) {
		if !c.matchesDay(date) {
			continue
		}
		if !previous.IsZero() {
			longest = max(longest, date.Sub(previous))
		}
		previous = date
	}
	return longest - firstToLast
}

func (c Cron) matchesDay(date time.Time) bool {
	if c.fields.Month&(1<<uint(date.Month())) == 0 {
		return false
	}
	dom := c.fields.Dom&(1<<uint(date.Day())) != 0
	dow := c.fields.Dow&(1<<uint(date.Weekday())) != 0
	if c.fields.Dom&anyValue != 0 || c.fields.Dow&anyValue != 0 {
		return dom && dow
	}
	return dom || dow
}

func (c Cron) matchesMinute(minuteOfDay int) bool {
	return c.fields.Hour&(1<<uint(minuteOfDay/60)) != 0 && c.fields.Minute&(1<<uint(minuteOfDay%60)) != 0
}

// instant returns when a local time, given as if it were UTC, occurs in the zone:
// the first occurrence of a repeated time, and the end of the gap for a skipped
// one.
//
// It reads only offsets, which change at most once within maxOffset of a time. ZoneBounds
// is wrong on the last day of a leap year, once a yearly rule describes the zone.
func instant(local time.Time, zone *time.Location) time.Time {
	before, after := offsetAt(local.Add(-maxOffset), zone), offsetAt(local.Add(maxOffset), zone)
	if first := local.Add(-before); offsetAt(first, zone) == before {
		return first
	}
	// The offset has changed by then. In a gap, that happens after the time's instant with the new offset.
	at := local.Add(-after)
	toEndOfGap := sort.Search(int((after-before)/time.Second), func(seconds int) bool {
		return offsetAt(at.Add(time.Duration(seconds)*time.Second), zone) == after
	})
	return at.Add(time.Duration(toEndOfGap) * time.Second)
}

// maxOffset is further from UTC than any zone.
const maxOffset = 16 * time.Hour

func offsetAt(t time.Time, zone *time.Location) time.Duration {
	_, seconds := t.In(zone).Zone()
	return time.Duration(seconds) * time.Second
}
