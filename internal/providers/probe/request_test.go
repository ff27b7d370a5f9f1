package probe

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// insistsOnHTTPS redirects before it routes, as frameworks do.
func insistsOnHTTPS(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path == "/internal":
		if r.Header.Get("X-Forwarded-For") != "" || r.Host == "shop.test" {
			w.WriteHeader(http.StatusForbidden)
		}
	case r.URL.Path == "/default-host":
		if r.Host == "shop.test" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	case r.Header.Get("X-Forwarded-Proto") != "https":
		http.Redirect(w, r, "https://shop.test"+r.URL.Path, http.StatusMovedPermanently)
	case r.Host != "shop.test", r.Header.Get("X-Forwarded-Host") != r.Host, r.Header.Get("X-Forwarded-For") != "127.0.0.1":
		w.WriteHeader(http.StatusBadRequest)
	case r.URL.Path == "/broken":
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.URL.Path != "/up":
		w.WriteHeader(http.StatusNotFound)
	}
}

func TestCheckLooksLikeAClientsRequest(t *testing.T) {
	program := httptest.NewServer(http.HandlerFunc(insistsOnHTTPS))
	defer program.Close()
	const passes, fails = "<nil>", "GET /broken answered 503 Service Unavailable"
	for request, want := range map[Request]string{
		{Path: "/up", Host: "shop.test", Scheme: HTTPS}:             passes,
		{Path: "/up", Host: "shop.test", Scheme: Unknown}:           passes,
		{Path: "/internal", Host: "shop.test", Scheme: Unknown}:     passes,
		{Path: "/default-host", Host: "shop.test", Scheme: Unknown}: passes,
		{Path: "/broken", Host: "shop.test", Scheme: HTTPS}:         fails,
		{Path: "/broken", Host: "shop.test", Scheme: Unknown}:       fails,
		{Path: "/broken", Host: "shop.test", Scheme: Direct}:        "redirected",
		{Path: "/up", Host: "shop.test", Scheme: HTTP}:              "redirected",
		{Path: "/missing", Host: "shop.test", Scheme: HTTPS}:        "redirected",
		{Path: "/up", Scheme: HTTPS}:                                "redirected",
	} {
		if got := fmt.Sprint(Check(t.Context(), program.Listener.Addr().String(), request, time.Minute)); got != want {
			t.Errorf("%+v: got %s, want %s", request, got, want)
		}
	}
}
