package builtin

import (
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/trust/certs"
)

func storedFrom(t *testing.T, start time.Time, label string, names ...string) *certs.Server {
	files := certificateFiles(t, "")
	issueFrom(t, start, files, label, names...)
	all, _ := loadCertificates(&TLS{Certificates: []CertificateFiles{files}})
	return all[0].current.Load().Server
}

func TestAValidCertificateWinsWhateverItsSource(t *testing.T) {
	s, now, past := serveHTTPS(t, func(http.ResponseWriter, *http.Request) {}), time.Now(), time.Now().AddDate(-1, 0, 0)
	s.SetStored(&Stored{
		Own: []*certs.Server{storedFrom(t, now, "own", "*.ex.test"), storedFrom(t, past, "expired", "shop.test")},
		Ordered: map[string]*certs.Server{
			"shop.test": storedFrom(t, now, "ordered", "shop.test"), "a.ex.test": storedFrom(t, now, "ordered", "a.ex.test"),
			"old.test": storedFrom(t, past, "expired", "old.test"), "b.ex.test": storedFrom(t, past, "expired", "b.ex.test"),
		},
	})
	for name, want := range map[string]string{"SHOP.test": "ordered", "a.ex.test": "own", "b.ex.test": "own", "x.test": "own"} {
		if got, err := labelOf(httpsClient(t, name, true), s); got != want {
			t.Errorf("%q gets %q, not %q: %v", name, got, want, err)
		}
	}
	names := []string{"a.ex.test", "shop.test", "old.test"}
	toOrder, uncovered := s.HostnamesToOrder(web, names, now), s.UncoveredHostnames(web, names, now)
	if !slices.Equal(toOrder, names[1:]) || !slices.Equal(uncovered, names[2:]) {
		t.Errorf("to order: %q, without a certificate: %q", toOrder, uncovered)
	}
}

func TestKnownChallengesAreAnsweredOverHTTPSWithoutACertificate(t *testing.T) {
	s := serveHTTPS(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "the target") })
	s.SetStored(&Stored{Challenges: map[string]string{"known": "known.key"}})
	for token, want := range map[string]string{"known": "known.key", "other": "the target"} {
		r, err := httpsClient(t, "shop.test", true).Get("https://" + s.Addr(web) + "/.well-known/acme-challenge/" + token)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := io.ReadAll(r.Body); string(got) != want {
			t.Errorf("%s: %q", token, got)
		}
		r.Body.Close()
	}
}

func TestAPoolWithoutTargetsReportsTheIndexOfAChallenge(t *testing.T) {
	s, _ := NewServer(Config{Pools: map[string]PoolConfig{web: {Listen: ":443", Mode: ModeHTTP, TLS: &TLS{}}}})
	changed := s.Changed()
	s.SetStored(&Stored{Challenges: map[string]string{"known": "known.key"}})
	s.SetApplied(7)
	select {
	case <-changed:
	default:
		t.Error("the leader is not told")
	}
}
