package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// deployGrowing returns a site with a rule on CPU, once its usual load is known.
func (c *cluster) deployGrowing(t *testing.T, p program, balancer string) *site {
	s := c.newSite(t, p, "")
	s.apply(t, balancer)
	must(t, eventually(time.Minute, s.checkAllServe))
	s.asctl(t, "rule", "create", s.name+"/cpu", "--source", "provider", "--metric", "cpu_utilization", "--target", "80")
	time.Sleep(20 * time.Second)
	t.Cleanup(func() { t.Logf("activities: %+v", s.activities(t)) })
	return s
}

func (s *site) asctl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := s.try("", args...)
	must(t, err)
	return out
}

type activity struct {
	FromCapacity, ToCapacity int
	Cause                    string
}

// activities returns the newest first.
func (s *site) activities(t *testing.T) []activity {
	var list struct{ Activities []activity }
	must(t, json.Unmarshal([]byte(s.asctl(t, "activity", "list", s.name, "-o", "json")), &list))
	return list.Activities
}

func (s *site) largestSize(t *testing.T) (largest int) {
	for _, a := range s.activities(t) {
		largest = max(largest, a.ToCapacity)
	}
	return largest
}

func (s *site) wantLargestSize(t *testing.T, least, most int) {
	t.Helper()
	if largest := s.largestSize(t); largest < least || largest > most {
		t.Errorf("the largest size is %d, want %d to %d", largest, least, most)
	}
}

// wantGrowthKept checks that the group has grown, and that no instance was removed for its errors.
func (s *site) wantGrowthKept(t *testing.T) {
	t.Helper()
	s.wantLargestSize(t, s.program.maxInstances, s.program.maxInstances)
	if out := s.asctl(t, "group", "describe", s.name, "-o", "json"); strings.Contains(out, "GROWTH_DID_NOT_HELP") {
		t.Errorf("the growth is blamed:\n%s", out)
	}
}

func (s *site) wantInDoctor(t *testing.T, kind, cause string) {
	t.Helper()
	must(t, eventually(time.Minute, func() error {
		out, _ := s.try("", "doctor", s.name, "-o", "json") // the exit code tells whether a finding is an error
		var report struct {
			Findings []struct{ Kind, Problem, Cause string }
		}
		_ = json.Unmarshal([]byte(out), &report) // then it has no finding
		for _, f := range report.Findings {
			if f.Kind == kind && strings.Contains(f.Problem+f.Cause, cause) {
				t.Log(f)
				return nil
			}
		}
		time.Sleep(2 * time.Second)
		return fmt.Errorf("doctor has no %s with %q: %s", kind, cause, out)
	}))
}

func wantAllServed(t *testing.T, all visits) {
	t.Helper()
	if len(all.failed()) > 0 {
		t.Errorf("failures: %v", all.failures())
	}
}

// stickyClient returns a visitor who always sends the cookie of its first response, and the instance of that.
func (s *site) stickyClient(t *testing.T) (visitor, string) {
	first, err := s.send(t.Context(), s.Nodes[0].Balancer, "/")
	must(t, err)
	home, err := readResult(first, 0)
	must(t, err)
	return func(ctx context.Context, s *site, address string) (string, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, nil)
		if err != nil {
			return "", err
		}
		request.Host = s.name
		for _, cookie := range first.Cookies() {
			request.AddCookie(cookie)
		}
		response, err := browser.Do(request)
		if err != nil {
			return "", err
		}
		return readResult(response, 0)
	}, home
}
