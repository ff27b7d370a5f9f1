package units

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// check compares results as texts. An expected error is "!" and a part of its message.
func check[T any](t *testing.T, parse func(string) (T, error), cases map[string]string) {
	t.Helper()
	for input, want := range cases {
		got, err := parse(input)
		part, fails := strings.CutPrefix(want, "!")
		if fails != (err != nil) || fails && !strings.Contains(err.Error(), part) || !fails && fmt.Sprint(got) != want {
			t.Errorf("%q: %v, %v; want %s", input, got, err, want)
		}
	}
}

func TestSizesAreConvertedToTheUnit(t *testing.T) {
	in := func(unit Unit) func(string) (string, error) {
		return func(s string) (string, error) {
			n, rounded, err := ParseSize(s, unit)
			return fmt.Sprint(n, rounded), err
		}
	}
	check(t, in(MiB), map[string]string{
		"512": "512 false", "010": "10 false", "512Mi": "512 false", "512 MiB": "512 false", "1.5Gi": "1536 false", "2gi": "2048 false",
		"1G": "954 true", "512MB": "489 true", "0": "0 false", "512m": "!write 512Mi", "1k": "!less than 1 MiB", "0.5": "!not a size",
		"9999Ti": "!out of range", "": "!not a size", "1,5Gi": "!not a size", "5B": "!not a size",
	})
	check(t, in(GiB), map[string]string{"20": "20 false", "20Gi": "20 false", "1Ti": "1024 false", "20G": "19 true", "512Mi": "!less than 1 GiB"})
}

func TestCPUIsConvertedToThousandths(t *testing.T) {
	check(t, ParseCPU, map[string]string{
		"500": "500", "500m": "500", "0.5": "500", ".25": "250", "2.0": "2000", "12.5": "12500", "2": "2", "500.0": "500",
		"0.0001": "!smallest step", "1.5m": "!smallest step", "1Gi": "!not an amount", "half": "!not an amount",
	})
}

func TestBandwidthIsConvertedToMegabits(t *testing.T) {
	check(t, ParseBandwidth, map[string]string{"100": "100", "100M": "100", "2.5Gbps": "2500", "1MB": "!not a bandwidth", "0.5": "!not a bandwidth"})
}

func TestDurationsMayHaveDays(t *testing.T) {
	check(t, ParseDuration, map[string]string{
		"90s": "1m30s", "0": "0s", "7d": "168h0m0s", "1.5d": "36h0m0s", "1d12h30m": "36h30m0s", "-1d1h": "-25h0m0s",
		"300": "!not a duration", "d": "!not a duration", "1d5": "!not a duration", "1d-1h": "!not a duration", "200000d": "!out of range",
	})
}

func TestTimesMayHaveSpacesAndNeedAZone(t *testing.T) {
	utc := func(s string) (string, error) {
		at, err := ParseTime(s)
		return at.UTC().Format(time.RFC3339Nano), err
	}
	const want = "2030-03-01T08:00:00Z"
	check(t, utc, map[string]string{
		want: want, "2030-03-01 08:00:00Z": want, "2030-03-01 09:00 +01:00": want, "2030-03-01 03:00:00 -0500": want,
		"2030-03-01 8:00:00 UTC": want, "2030-03-01t08:00:00.5z": "2030-03-01T08:00:00.5Z",
		"2030-03-01 08:00": "!write " + want, "2030-03-01": "!no time zone", "2030-02-30 08:00Z": "!not a time", "01/03/2030": "!not a time",
	})
}
