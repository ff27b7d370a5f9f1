package haproxy

import (
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
)

// counters are those of one server.
type counters map[string]int

// raise adds n to each of the named counters.
func (c counters) raise(names string, n int) {
	for name := range strings.FieldsSeq(names) {
		c[name] += n
	}
}

func (c counters) row() row {
	r := row{columns: map[string]int{}}
	for name, value := range c {
		r.columns[name] = len(r.fields)
		r.fields = append(r.fields, strconv.Itoa(value))
	}
	return r
}

// course is what a request raises with the head of its response and at its end, as measured on HAProxy 2.6 and 3.2.
type course struct {
	head, end string
	fails     bool
}

var (
	soundCourses = []course{
		{head: "hrsp_2xx"}, {head: "hrsp_4xx"}, {head: "hrsp_1xx"}, {head: "hrsp_1xx", end: "hrsp_2xx"},
		{end: "cli_abrt"}, {end: "cli_abrt cli_abrt"}, {head: "hrsp_2xx", end: "cli_abrt"},
	}
	failingCourses = []course{
		{head: "hrsp_5xx", fails: true}, {fails: true}, {end: "eresp", fails: true}, {end: "eresp eresp", fails: true},
		{end: "eresp srv_abrt", fails: true}, {head: "hrsp_2xx", end: "eresp srv_abrt", fails: true},
		{end: "econ", fails: true}, {end: "wredis", fails: true},
	}
)

// overlap lets requests overlap each other and the readings. It returns the failures that were counted, and the true number.
func overlap(t *rapid.T, courses []course) (counted, failed int64) {
	c := counters{}
	var sum tally
	var begun, headed []course
	read := func() {
		was := sum.total
		sum = sum.with(c.row())
		if more := sum.total.Failed - was.Failed; more < 0 || sum.total.Ended-was.Ended < more {
			t.Fatalf("from %+v to %+v, which looks like a restart", was, sum.total)
		}
	}
	steps := rapid.SliceOfN(rapid.IntRange(0, 3), 1, 200).Draw(t, "steps")
	for n := 0; n < len(steps) || len(begun)+len(headed) > 0; n++ {
		step := 1 + n%2
		if n < len(steps) {
			step = steps[n]
		}
		switch {
		case step == 0:
			c.raise("stot scur", 1)
			begun = append(begun, rapid.SampledFrom(courses).Draw(t, "course"))
		case step == 1 && len(begun) > 0:
			c.raise(begun[0].head, 1)
			headed = append(headed, begun[0])
			begun = begun[1:]
		case step == 2 && len(headed) > 0:
			c.raise(headed[0].end, 1)
			c.raise("scur", -1)
			if headed[0].fails {
				failed++
			}
			headed = headed[1:]
		case step == 3:
			read()
		}
	}
	read()
	return sum.total.Failed, failed
}

func TestSoundRequestsNeverCountAsFailures(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		if counted, _ := overlap(t, soundCourses); counted > 0 {
			t.Fatalf("%d failures", counted)
		}
	})
}

func TestEachKindOfFailureCountsOnceAmongSuccesses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom(failingCourses).Draw(t, "kind")
		if counted, failed := overlap(t, []course{kind, {head: "hrsp_2xx"}}); counted != failed {
			t.Fatalf("%d failures count as %d", failed, counted)
		}
	})
}

func TestEarlierRequestsHideNoFailure(t *testing.T) {
	c := counters{}
	c.raise("stot hrsp_5xx", 1000)
	c.raise("stot hrsp_1xx hrsp_2xx cli_abrt", 1000)
	sum := tally{}.with(c.row())
	want := sum.total.Plus(autoscaling.TaskCounts{Ended: 20, Failed: 20})
	c.raise("stot", 10)
	sum = sum.with(c.row())
	c.raise("stot hrsp_2xx eresp srv_abrt", 10)
	if got := sum.with(c.row()).total; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
