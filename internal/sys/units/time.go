package units

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

var days = regexp.MustCompile(`^([-+]?)([\d.]+)d((?:[\d.].*)?)$`)

// ParseDuration reads a duration as [time.ParseDuration] does, and also days of 24 hours: 7d, 1d12h.
func ParseDuration(s string) (time.Duration, error) {
	wrong := func() (time.Duration, error) {
		return 0, fmt.Errorf("%.80q is not a duration, such as 30s, 5m, 1h30m or 7d", s)
	}
	m := days.FindStringSubmatch(strings.TrimSpace(s))
	if m == nil {
		d, err := time.ParseDuration(strings.TrimSpace(s))
		if err != nil {
			return wrong()
		}
		return d, nil
	}
	hours, err := time.ParseDuration(m[2] + "h")
	if err != nil {
		return wrong()
	}
	rest, err := time.ParseDuration("0s" + m[3])
	if err != nil {
		return wrong()
	}
	if hours > (math.MaxInt64-rest)/24 {
		return 0, fmt.Errorf("%.80s is out of range", s)
	}
	if m[1] == "-" {
		return -(24*hours + rest), nil
	}
	return 24*hours + rest, nil
}

var timestamp = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)(?:[T ](\d\d?:\d\d)(:\d\d(?:[.,]\d{1,9})?)? ?(?:(Z|UTC)|([-+]\d\d)(?::?(\d\d))?)?)?$`)

// ParseTime reads a time as in RFC 3339, also with a space for the T or before the zone, and without seconds. The zone is
// required: the same file must mean the same on every machine.
func ParseTime(s string) (time.Time, error) {
	if m := timestamp.FindStringSubmatch(strings.ToUpper(strings.TrimSpace(s))); m != nil {
		zone := "Z"
		if m[5] != "" {
			zone = m[5] + ":" + cmp.Or(m[6], "00")
		}
		local := m[1] + "T" + cmp.Or(m[2], "00:00") + cmp.Or(m[3], ":00")
		t, err := time.Parse(time.RFC3339, local+zone)
		switch {
		case err == nil && m[4] == "" && m[5] == "":
			return time.Time{}, fmt.Errorf("%q has no time zone: write %sZ for UTC, or an offset such as %s+01:00", s, local, local)
		case err == nil:
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.80q is not a time, such as 2026-01-31T18:00:00Z", s)
}
