package probe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestOnlyZeroAndFalseAreIdle(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/broken" {
			http.Error(w, "0", http.StatusInternalServerError)
			return
		}
		fmt.Fprintln(w, r.URL.Path[1:])
	}))
	defer server.Close()
	for want, bodies := range map[string][]string{
		"busy":    {"1", "0.5", "true", "True"},
		"idle":    {"0", "0.0", "false"},
		"unknown": {"", "-1", "NaN", "ok", "broken", strings.Repeat("0", 5000)},
	} {
		for _, body := range bodies {
			isBusy, err := IsBusy(t.Context(), server.Listener.Addr().String(), "/"+body, time.Minute)
			if isBusy != (want == "busy") || (err != nil) != (want == "unknown") {
				t.Errorf("%.10q: got %v, %v, want %s", body, isBusy, err, want)
			}
		}
	}
}

func TestQueuesIn(t *testing.T) {
	for output, want := range map[string]string{
		"":                                    "",
		"as-queues: mail exports mail\r\n":    "exports mail",
		"as-queues: a\nas-queues: b\nwarning": "b",
		"no as-queues: a":                     "",
		"as-queues: \xff":                     "?",
		"as-queues: " + strings.Repeat("a", maxQueuesLine): "",
	} {
		if got := strings.Join(QueuesIn(output), " "); got != want {
			t.Errorf("%.40q: got %q, want %q", output, got, want)
		}
	}
}

func TestTotalsAreThoseOfTheLastLineOfTasks(t *testing.T) {
	for output, want := range map[string]string{
		"":                                     "none",
		"has no as-tasks: 1 1":                 "none",
		"as-tasks: 7 2\nas-queues: mail\n":     "7 2",
		"as-tasks: 1 1\r\nas-tasks:\t9  0\r\n": "9 0",
		"as-tasks: 7":                          "malformed",
		"as-tasks: 7 2 1":                      "malformed",
		"as-tasks: 7 -2":                       "malformed",
		"as-tasks: 7.0 2":                      "malformed",
		"as-tasks: 2 7":                        "malformed",
		"as-tasks: 99999999999999999999 0":     "malformed",
	} {
		totals, isFound, err := TasksIn(output)
		got := fmt.Sprint(totals.Ended, totals.Failed)
		if err != nil {
			got = "malformed"
		} else if !isFound {
			got = "none"
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", output, got, want)
		}
	}
}
