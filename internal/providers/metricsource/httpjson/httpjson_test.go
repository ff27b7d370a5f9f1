package httpjson_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
	"github.com/asctl/as/internal/trust/secret"
)

func query(t *testing.T, s *httpjson.Settings) (float64, error) {
	t.Helper()
	if s.Timeout == 0 {
		s.SetDefaults()
	}
	for _, err := range s.Validate(1) {
		t.Fatal(err)
	}
	source, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	return source.Query(t.Context(), "")
}

func settings(url, jq string) *httpjson.Settings {
	s := &httpjson.Settings{JQ: jq}
	s.URL = url
	return s
}

func TestANumberIsTakenFromADocument(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, `{"messages_ready": 42, "queues": [{"n": 1.5}, {"n": 2}], "state": "running", "none": null}`)
	}))
	defer server.Close()
	contracttest.Queries(t, func(jq string) (float64, error) {
		s := settings(server.URL, jq)
		if strings.HasPrefix(jq, "last") { // an expression without an end
			s.Timeout = 100 * time.Millisecond
		}
		return query(t, s)
	}, map[string]float64{
		".messages_ready": 42, "[.queues[].n] | add": 3.5, ".queues | length": 2,
	}, map[string]contracttest.Failure{
		".missing":             contracttest.Fails(providers.NotFound, "yields nothing"),
		"empty":                contracttest.Fails(providers.NotFound, "yields nothing"),
		".state.x":             contracttest.Fails(providers.NotFound, "jq: "),
		".state":               contracttest.Fails(providers.InvalidConfiguration, "yields string, not a number"),
		".queues[].n":          contracttest.Fails(providers.InvalidConfiguration, "several results"),
		"infinite":             contracttest.Fails(providers.InvalidConfiguration, "not a number"),
		"last(range(1; 1e18))": contracttest.Fails(providers.NotFound, ""),
	})
}

func TestASourceThatDoesNotReplyWellHasNoValue(t *testing.T) {
	held := make(chan struct{})
	for name, c := range map[string]struct {
		handler http.HandlerFunc
		want    string
	}{
		"an error": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }, "500"},
		"no JSON":  {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") }, "not JSON"},
		"too much": {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat(" ", 5<<20)) }, "more than"},
		"no reply": {func(http.ResponseWriter, *http.Request) { <-held }, "deadline exceeded"},
		"half of it": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "99")
			fmt.Fprint(w, "{")
		}, "EOF"},
	} {
		server := httptest.NewServer(c.handler)
		s := settings(server.URL, ".n")
		if name == "no reply" {
			s.Timeout = 500 * time.Millisecond
		}
		if _, err := query(t, s); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if name != "no reply" {
			server.Close()
		} else {
			close(held)
			server.Close()
		}
	}
}

func TestCredentialsAreReadAgain(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `%q`, r.Header.Get("Authorization"))
	}))
	defer server.Close()
	directory := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(directory, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	s := settings(server.URL, `if . == "Bearer new" then 1 elif . == "Basic dTpw" then 2 else 0 end`)
	s.TLS.CAFile = write("ca", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	s.BearerToken = secret.Source{File: write("token", "old")}
	s.SetDefaults()
	source, err := s.Open(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	write("token", "new\n")
	if value, err := source.Query(t.Context(), ""); err != nil || value != 1 {
		t.Errorf("with a new token: %v, %v", value, err)
	}
	s.BearerToken, s.BasicAuth = secret.Source{}, secret.Source{File: write("password", "u:p")}
	if value, err := query(t, s); err != nil || value != 2 {
		t.Errorf("with a password: %v, %v", value, err)
	}
	s.TLS.CAFile = ""
	if _, err := query(t, s); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("an unknown certificate: %v", err)
	}
}

func TestSettingsAreChecked(t *testing.T) {
	for _, c := range []struct{ url, jq, want string }{
		{"localhost:1", ".n", "url: "},
		{"http://u:p@localhost", ".n", "use basic-auth"},
		{"http://localhost", "", "jq: required"},
		{"http://localhost", ".n |", "jq: "},
		{"http://localhost", "$x", "jq: "},
	} {
		s := settings(c.url, c.jq)
		s.SetDefaults()
		errs := s.Validate(1)
		if len(errs) != 1 || !strings.Contains(errs[0].Error(), c.want) {
			t.Errorf("%q, %q: %v, want %q", c.url, c.jq, errs, c.want)
		}
	}
}
