package trace

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// DateOrders are the values of --date-order.
var DateOrders = []string{"dmy", "mdy", "ymd"}

// The layouts of times, by component. Cells are normalized before, so that / stands for the dot and the hyphen, too.
var (
	// dateLayouts has those of each order, and under "" those that need none.
	dateLayouts = map[string][]string{
		"": {"2006/1/2", "2 Jan 2006", "2/Jan/2006", "2/Jan/06", "Jan 2 2006", "2 January 2006", "January 2 2006",
			"Mon 2 Jan 2006", "Mon Jan 2 2006", "Monday January 2 2006", "Monday 2 January 2006"},
		"dmy": {"2/1/2006", "2/1/06"},
		"mdy": {"1/2/2006", "1/2/06"},
		"ymd": {"06/01/02"},
	}
	clockLayouts = []string{"15:04:05", "15:04", "3:04:05 PM", "3:04 PM", "3:04:05PM", "3:04PM"}
	// An abbreviation such as CST is not among them: it stands for several zones.
	zoneLayouts = []string{"", "Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " UTC", " GMT", " Z0700 UTC", " GMTZ0700"}
)

// stamp is a time as it is written.
type stamp struct {
	time    autoscaling.Time // without a zone: as if it were UTC
	hasZone bool
}

// layouts parses times. It remembers the layout that each order has matched last, which is nearly always the next one.
type layouts map[string]string

// parse reads a time whose date has an order, or "" for one that needs none.
func (last layouts) parse(cell, order string) (stamp, bool) {
	if t, ok := parseUnix(cell); ok {
		return stamp{t, true}, true
	}
	if t, err := time.Parse(time.RFC3339, cell); err == nil {
		return stamp{autoscaling.TimeOf(t), true}, true
	}
	if strings.Contains(cell, " GMT") { // JavaScript adds the name of the zone
		cell, _, _ = strings.Cut(cell, " (")
	}
	cell = strings.Trim(cell, "[]")
	if date, clock, _ := strings.Cut(cell, ":"); len(date) == len("02/Mar/2026") && date[2] == '/' && date[6] == '/' {
		cell = date + " " + clock // of an access log
	}
	if len(cell) < len("1/2/06") || len(cell) > 60 {
		return stamp{}, false
	}
	date, clock := splitTime(cell)
	day, ok := last.parseAny("date "+order, dateLayouts[order], []string{""}, date)
	if !ok || clock == "" {
		return stamp{time: autoscaling.TimeOf(day)}, ok
	}
	t, ok := last.parseAny("clock", clockLayouts, zoneLayouts, clock)
	sinceMidnight := t.Sub(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC))
	return stamp{autoscaling.TimeOf(day.Add(sinceMidnight)), strings.ContainsAny(last["clock"], "ZT")}, ok
}

// parseAny tries each layout with each suffix.
func (last layouts) parseAny(key string, all, suffixes []string, text string) (time.Time, bool) {
	if layout := last[key]; layout != "" {
		if t, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return t, true
		}
	}
	for _, layout := range all {
		for _, suffix := range suffixes {
			if t, err := time.ParseInLocation(layout+suffix, text, time.UTC); err == nil {
				last[key] = layout + suffix
				return t, true
			}
		}
	}
	return time.Time{}, false
}

var dateSeparators = strings.NewReplacer("-", "/", ".", "/", ",", "")

// splitTime returns the date and the time of day in the form of the layouts.
func splitTime(cell string) (date, clock string) {
	date = cell
	if colon := strings.IndexByte(cell, ':'); colon >= 0 {
		date = strings.TrimRight(cell[:colon], "0123456789")
		clock = strings.ToUpper(strings.ReplaceAll(cell[len(date):], "\u202f", " ")) // browsers put it before AM
		date = strings.TrimRight(date, "Tt ,@")
	}
	return dateSeparators.Replace(date), clock
}

// parseUnix reads a Unix time from 1979 to 2096 in seconds, or in milli-, micro- or nanoseconds. In these years the
// units do not overlap.
func parseUnix(cell string) (autoscaling.Time, bool) {
	whole, fraction, hasMark := strings.Cut(strings.Replace(cell, ",", ".", 1), ".")
	if !isDigits(whole) || hasMark && !isDigits(fraction) {
		return 0, false
	}
	value, _ := strconv.ParseFloat(whole+"."+fraction, 64) // too many digits yield infinity
	for _, perSecond := range []float64{1, 1e3, 1e6, 1e9} {
		if seconds := value / perSecond; seconds >= 3e8 && seconds < 4e9 {
			return autoscaling.Time(math.Round(seconds*1e3)) * 1e3, true
		}
	}
	return 0, false
}

// needsOrder reports whether a time starts with two numbers of one or two digits.
func needsOrder(cell string) bool {
	i := strings.IndexAny(cell, "/.-")
	return (i == 1 || i == 2) && isDigits(cell[:i]) && len(cell) > i+1 && isDigits(cell[i+1:i+2])
}

func isTime(cell string) bool {
	orders := []string{""}
	if needsOrder(cell) {
		orders = DateOrders
	}
	return slices.ContainsFunc(orders, func(order string) bool {
		_, ok := layouts{}.parse(cell, order)
		return ok
	})
}

// isClock reports whether a cell has a time of day and no date.
func isClock(cell string) bool { return strings.Contains(cell, ":") && isTime("2000-01-01 "+cell) }

func notATime(cell string) string {
	problem := quote(cell) + " is not a time: "
	date, clock := splitTime(cell)
	switch words := strings.Fields(clock); {
	case isNumber(cell):
		return problem + "a number must be Unix seconds or milliseconds with all digits; in a spreadsheet, format the column as dates"
	case len(words) > 1 && isTime(date+" "+strings.Join(words[:len(words)-1], " ")):
		return problem + "write the zone as an offset such as +01:00, or remove it and give --time-zone"
	}
	return problem + "expected one such as 2026-01-31T18:00:00Z or 2026-01-31 18:00, or Unix seconds"
}
