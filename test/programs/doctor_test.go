package programs

import (
	"encoding/json"
	"regexp"
	"testing"
	"time"
)

var proposedConcurrency = regexp.MustCompile(`concurrency: \d+`)

// followDoctor does what the owner of a site does after its first overload: ask doctor, and set the concurrency that it
// proposes. It returns the setting, or "" if doctor proposes none, once the site has worked off its requests.
func (s *site) followDoctor(t *testing.T) string {
	visitors := s.crowd(patience, get("/"))
	visitors.arriveAt(usualLoad*s.program.capacity(0), 8*time.Second)
	visitors.arriveAt(2*s.program.capacity(0), 25*time.Second)
	visitors.wait()

	// The exit code tells whether a finding is an error.
	out, _ := s.try("", "doctor", s.name, "-o", "json")
	var report struct{ Findings []struct{ Kind, Next string } }
	must(t, json.Unmarshal([]byte(out), &report))
	setting := ""
	for _, f := range report.Findings {
		if f.Kind == "QUEUE_HIDDEN" {
			setting = proposedConcurrency.FindString(f.Next)
		}
	}
	if setting == "" {
		t.Logf("doctor proposes no concurrency: %s", out)
	}
	s.apply(t, setting)
	must(t, eventually(2*time.Minute, s.checkAllServe))
	return setting
}
