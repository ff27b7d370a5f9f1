package builtin

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAValidWildcardWinsOverAnInvalidName(t *testing.T) {
	expired, early := certificateFiles(t, ""), certificateFiles(t, "")
	issueFrom(t, time.Now().AddDate(-1, 0, 0), expired, "expired", "shop.ex.test", "old.test")
	issueFrom(t, time.Now().AddDate(0, 0, 1), early, "early", "api.ex.test")
	s := serveHTTPS(t, func(http.ResponseWriter, *http.Request) {}, early, expired, certificateFiles(t, "valid", "*.ex.test"))
	for name, want := range map[string]string{"shop.ex.test": "valid", "api.ex.test": "valid", "": "valid", "old.test": "expired"} {
		if got, err := labelOf(httpsClient(t, name, true), s); got != want {
			t.Errorf("%q gets %q, not %q: %v", name, got, want, err)
		}
	}
	names := []string{"shop.ex.test", "*.ex.test", "ex.test", "a.b.ex.test", "*.b.ex.test", "old.test"}
	if got := s.UncoveredHostnames(web, names, time.Now()); !slices.Equal(got, names[2:]) {
		t.Errorf("without a certificate: %q", got)
	}
}

func TestAWorkingCertificateStaysUntilTheNewOneIsValid(t *testing.T) {
	files, now := certificateFiles(t, "working", "shop.test"), time.Now()
	all, _ := loadCertificates(&TLS{Certificates: []CertificateFiles{files}})
	for _, days := range []int{-100, 1} {
		issueFrom(t, now.AddDate(0, 0, days), files, "new", "shop.test")
		if _, err := all[0].reload(now); err == nil || all[0].current.Load().Leaf.Subject.CommonName != "working" {
			t.Errorf("one that starts in %d days is in use: %v", days, err)
		}
	}
	if changed, err := all[0].reload(now.AddDate(0, 0, 1)); !changed {
		t.Errorf("on the next day: %v", err)
	}
}

func TestANameThatAReplacementLosesIsReported(t *testing.T) {
	files := certificateFiles(t, "", "shop.test", "moved.test")
	all, _ := loadCertificates(&TLS{Certificates: []CertificateFiles{files, certificateFiles(t, "", "moved.test")}})
	for _, name := range []string{"shop.test", "wrong.test", "worse.test", "shop.test"} {
		issue(t, files, "", name)
		now := time.Now()
		if changed, err := all[0].reload(now); !changed {
			t.Fatal(err)
		}
		got := all.problems(web, now)
		if (got == nil) != (name == "shop.test") {
			t.Errorf("%s: %v", name, got)
		} else if got != nil && !strings.Contains(got[0].Message, `no longer has the name "shop.test"`) {
			t.Errorf("%s: %v", name, got)
		}
		if later := all.problems(web, now.Add(lostNameNotice+time.Second)); later != nil {
			t.Errorf("%s, later: %v", name, later)
		}
	}
}
