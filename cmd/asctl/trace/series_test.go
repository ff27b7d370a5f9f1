package trace

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/asctl/as/internal/simulate"
)

func TestOnlyLabelsThatRunSideBySideAreSeries(t *testing.T) {
	for _, c := range []struct {
		title, labels string
		seconds       int
		want          string
	}{
		{"host", "abcabcabc", 7, `f: the rows belong to 3 series, by column "host"`},
		{"where", "abcabcabc", 7, `the rows may belong to 3 series, by column "where"`},
		{"host", "aaaaaaaaaabbbbbbbbbbaaaa", 60, "the rows may belong to 2 series"},
		{"pod", "aaabbbccc", 60, ""},
		{"note", "aaaabaaaaaaa", 60, ""},
		{"day name", "abcdefgabcdefg", 86400, ""},
	} {
		file, got := "job,"+c.title+",time,value\n", ""
		for i, label := range c.labels {
			file += fmt.Sprintf("web,%c,%d,5\n", label, 1776038400+i*c.seconds)
		}
		if _, _, err := Read("f", strings.NewReader(file), Options{Warn: func(w string) { got = w }}); err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s %s: %q, want %q", c.title, c.labels, got, c.want)
		}
	}
}

func TestCountersAreToldFromLoad(t *testing.T) {
	for name, load := range map[string]func(float64) float64{
		"counter":              func(i float64) float64 { return 7 * i },
		"counter with resets":  func(i float64) float64 { return math.Mod(i, 40) },
		"counter that pauses":  func(i float64) float64 { return math.Floor(i / 5) },
		"counter after a gap":  func(i float64) float64 { return math.Sqrt(i - 20) },
		"load that is steady":  func(float64) float64 { return 5 },
		"load that steps up":   func(i float64) float64 { return math.Floor(i / 30) },
		"load that has cycles": func(i float64) float64 { return 1 + math.Sin(i/10) },
	} {
		var trace simulate.Trace
		for i := range 100 {
			trace.Loads = append(trace.Loads, load(float64(i)))
		}
		if got := IsCounter(trace); got != strings.HasPrefix(name, "counter") {
			t.Errorf("%s: %v", name, got)
		}
	}
}
