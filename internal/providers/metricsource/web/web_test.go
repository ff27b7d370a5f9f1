package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

func TestHeadersAreSent(t *testing.T) {
	got := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got <- r.Host + " " + r.Header.Get("X-Scope-OrgID")
	}))
	defer server.Close()
	s := Settings{URL: server.URL, Timeout: time.Second, Headers: map[string]string{"x-scope-orgid": "shop", "host": "metrics.test"}}
	transport, err := s.RoundTripper(providers.Dependencies{})
	if errs := s.Validate(1); err != nil || errs != nil {
		t.Fatal(err, errs)
	}
	response, err := (&http.Client{Transport: transport}).Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if seen := <-got; seen != "metrics.test shop" {
		t.Errorf("the source got %q", seen)
	}
	s.Headers = map[string]string{"a b": "c", "d": "e\nf", "authorization": "Bearer x"}
	if errs := s.Validate(1); len(errs) != 3 {
		t.Errorf("got %v, want three mistakes", errs)
	}
}

func TestRedirectTakesCredentialsOnlyToTheSource(t *testing.T) {
	got := make(chan string, 1)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.FormValue("to"); to != "" {
			http.Redirect(w, r, to, http.StatusFound)
			return
		}
		got <- r.Header.Get("Authorization") + r.Header.Get("X-Api-Key")
	})
	source, other := httptest.NewServer(handler), httptest.NewServer(handler)
	defer source.Close()
	defer other.Close()
	t.Setenv("AS_TEST_TOKEN", "token")
	s := Settings{URL: source.URL, BearerToken: secret.Source{Env: "AS_TEST_TOKEN"}, Headers: map[string]string{"X-Api-Key": ", key"}}
	transport, err := s.RoundTripper(providers.Dependencies{})
	if err != nil {
		t.Fatal(err)
	}
	for to, want := range map[string]string{source.URL: "Bearer token, key", other.URL: ""} {
		response, err := (&http.Client{Transport: transport}).Get(source.URL + "?to=" + to)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if seen := <-got; seen != want {
			t.Errorf("%s got %q, want %q", to, seen, want)
		}
	}
}

func TestAddressesOfTheSameSource(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"https://a.test/x", "https://A.test:443/y"}:  true,
		{"http://a.test", "https://a.test"}:           true,
		{"https://a.test", "http://a.test"}:           false,
		{"https://a.test:9090", "http://a.test:9090"}: false,
		{"http://a.test:9090", "https://a.test"}:      false,
		{"https://a.test", "https://b.a.test"}:        false,
	} {
		source, _ := url.Parse(pair[0])
		other, _ := url.Parse(pair[1])
		if sameSource(source, other) != want {
			t.Errorf("%s: want %v", pair, want)
		}
	}
}

func TestErrorExplainsAPortThatSpeaksNoHTTP(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer server.Close()
	response, err := server.Client().Get(server.URL)
	if err == nil {
		response.Body.Close()
		t.Fatal("the server has replied")
	}
	if text := Error(err).Error(); !strings.Contains(text, "speaks HTTP") {
		t.Errorf("got %q", text)
	}
}
