package probe

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestCheck(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/slow":
			<-r.Context().Done()
		case "/moved":
			http.Redirect(w, r, "/missing", http.StatusFound)
		case "/missing":
			http.NotFound(w, r)
		case "/large": // as much as the limit, and the rest of the header
			w.Header().Set("X", strings.Repeat("x", maxHeaderBytes))
		}
	}))
	defer server.Close()
	open := server.Listener.Addr().String()
	unused, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed := unused.Addr().String()
	_ = unused.Close()

	const long = 20 * time.Second
	for name, test := range map[string]struct {
		address, path string
		timeout       time.Duration
		problem       string // in the error; "": the address is healthy
	}{
		"connects":               {open, "", long, ""},
		"refuses the connection": {closed, "", long, "refused"},
		"responds":               {open, "/ok?x=1", long, ""},
		"redirects":              {open, "/moved", long, "redirected"},
		"has no such page":       {open, "/missing", long, "GET /missing answered 404 Not Found"},
		"is too slow":            {open, "/slow", 200 * time.Millisecond, "no answer within 200ms"},
		"refuses the request":    {closed, "/", long, "refused"},
		"has too large a header": {open, "/large", long, "exceeded"},
	} {
		err := Check(t.Context(), test.address, Request{Path: test.path}, test.timeout)
		if (err == nil) != (test.problem == "") || err != nil && !strings.Contains(err.Error(), test.problem) {
			t.Errorf("%s: %v, want %q", name, err, test.problem)
		}
	}
}
