package namespaced_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/metricsource/namespaced"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sourceAt returns a source whose URL or data source name is in a secret. The service name "app" leads to the instance.
func sourceAt(instance, address string) namespaced.Source {
	r := &autoscaling.MetricSource{Type: autoscaling.SQLSource, Driver: "mariadb", DSNSecret: "address", Query: "select 4"}
	switch scheme, _, _ := strings.Cut(address, "://"); scheme {
	case "postgres":
		r.Driver = "postgres"
	case "redis", "unix":
		r = &autoscaling.MetricSource{Type: autoscaling.RedisSource, URLSecret: "address"}
	case "http", "file":
		r = &autoscaling.MetricSource{Type: autoscaling.HTTPJSONSource, URLSecret: "address", JQ: ".n"}
	}
	r.Namespace = "shop"
	r.Timeout = 30 * time.Second
	s := namespaced.Source{Record: r, Secrets: map[string]string{"address": address}}
	s.Node.ServiceEndpoints = func(namespace, name string, _ int32) ([]netip.AddrPort, error) {
		if namespace != "shop" || name != "app" {
			return nil, fmt.Errorf("no group has the service name %s", name)
		}
		return []netip.AddrPort{netip.MustParseAddrPort(instance)}, nil
	}
	return s
}

// expect polls the source. want is a part of the error, or "= VALUE.".
func expect(t *testing.T, s namespaced.Source, query, want string) {
	t.Helper()
	value, _, err := s.Poll(t.Context(), query)
	got := fmt.Sprintf("= %v.", value)
	if err != nil {
		got = err.Error()
	}
	if !strings.Contains(got, want) || strings.Contains(got, "hunter2") || len(got) > 1000 {
		t.Errorf("%s: got %q, want %q", s.Secrets["address"], got, want)
	}
}

// listen serves each connection to a new port of loopback.
func listen(t *testing.T, serve func(net.Conn)) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serve(conn)
			_ = conn.Close()
		}
	}()
	return listener.Addr().String()
}

func TestOnlyAnExternalSourceLeavesItsNamespace(t *testing.T) {
	var reached atomic.Int32
	outside := listen(t, func(net.Conn) { reached.Add(1) })
	app := httptest.NewServer(http.RedirectHandler("http://"+outside, http.StatusFound))
	defer app.Close()
	instance := app.Listener.Addr().String()
	direct := []string{
		"http://" + outside, "redis://:hunter2@" + outside, "postgres://u:hunter2@" + outside, "u:hunter2@tcp(" + outside + ")/",
	}
	for _, address := range append([]string{"http://app"}, direct...) {
		expect(t, sourceAt(instance, address), "LLEN a", "127.0.0.1 is not a service name")
	}
	expect(t, sourceAt(listen(t, func(net.Conn) {}), "postgres://u@app:5432,"+outside+"?sslmode=disable"), "", "is not a service name")
	prometheus := sourceAt(instance, "http://app")
	prometheus.Record.Type = autoscaling.PrometheusSource
	expect(t, prometheus, "up", "is not a service name")
	prometheus.Record.Namespace = "other"
	expect(t, prometheus, "up", "no group has the service name app")
	if reached.Load() != 0 {
		t.Fatal("a source has left its namespace")
	}
	for _, address := range direct {
		s := sourceAt(instance, address)
		s.Record.External = true
		if _, _, err := s.Poll(t.Context(), "LLEN a"); reached.Swap(0) == 0 {
			t.Errorf("the external source %s does not connect: %v", address, err)
		}
	}
}

func TestAMissingListHasNoLength(t *testing.T) {
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"jobs": [[], [1]], "none": null, "length": 7}`)
	}))
	defer app.Close()
	for jq, want := range map[string]string{
		".job | length": "nothing at", ".a.b|length": "nothing at", ".jobs[2] | length": "nothing at",
		".jobs | length": "= 2.", ".jobs[-1] | length": "= 1.", ".none | length": "= 0.", ". | length": "= 3.",
		".length": "= 7.", ".job // [] | length": "= 0.",
	} {
		s := sourceAt(app.Listener.Addr().String(), "http://app")
		s.Record.JQ = jq
		expect(t, s, "", want)
	}
}

func TestNoAddressNamesAFile(t *testing.T) {
	server := listen(t, func(net.Conn) { t.Error("a refused source has connected") })
	file := t.TempDir() + "/file"
	postgres := "postgres://u:hunter2@" + server + "/db?"
	mariadb := "u:hunter2@tcp(" + server + ")/db?"
	for address, want := range map[string]string{
		postgres + "passfile=" + file:                          `"passfile" is not allowed`,
		postgres + "sslmode=require&sslrootcert=" + file:       `"sslrootcert" is not allowed`,
		postgres + "%73ervicefile=" + file:                     "is not allowed",
		postgres + "host=" + file:                              `"host" is not allowed`,
		postgres + "sslmode=disable' passfile='" + file:        "invalid value",
		"postgres://u@" + strings.ReplaceAll(file, "/", "%2F"): "must be postgres://",
		"postgres://" + server:                                 "must be postgres://USER",
		mariadb + "allowAllFiles=true":                         `"allowAllFiles" is not allowed`,
		mariadb + "timeout=1s&compress=true":                   `"compress" is not allowed`,
		"u@unix(" + file + ")/db":                              "only by TCP",
		"unix://" + file:                                       "begins with redis://",
		"redis://" + server + "?min_idle_conns=9":              "no parameters",
		"file://" + file:                                       "begins with http://",
	} {
		for _, isExternal := range []bool{false, true} {
			s := sourceAt(server, address)
			s.Record.External = isExternal
			expect(t, s, "LLEN a", want)
		}
	}
}

func TestCredentialsGoOnlyToTheSource(t *testing.T) {
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		switch {
		case r.URL.Path == "/away":
			http.Redirect(w, r, "http://app:81/", http.StatusFound)
		case password == "hunter2", r.Header.Get("Authorization") == "Bearer hunter2":
			_, _ = io.WriteString(w, `{"n": 7}`)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer app.Close()
	instance := app.Listener.Addr().String()
	expect(t, sourceAt(instance, "http://u:hunter2@app"), "", "= 7.")
	expect(t, sourceAt(instance, "http://u:hunter2@app/away"), "", "401")
	s := sourceAt(instance, "http://app/")
	s.Record.BasicAuthSecret = "login"
	s.Secrets["login"] = "u:hunter2"
	expect(t, s, "", "= 7.")
	s = sourceAt(instance, "http://app/")
	s.Record.BearerTokenSecret = "token"
	s.Secrets["token"] = "hunter2"
	expect(t, s, "", "= 7.")
}

func TestABrokenServerCostsOnlyThePoll(t *testing.T) {
	echo := "-ERR hunter2 " + strings.Repeat("x", 5000) + "\r\n"
	for _, c := range []struct{ address, reply, want string }{
		{"redis://app", "$99999999\r\n", "too large"},
		{"redis://app", "*2\r\n$1\r\nabc*+9999999\r\n", "too large"},
		{"redis://app", "+" + strings.Repeat("x", 6<<20), "has more than"},
		{"redis://:hunter2@app", echo + echo, "ERR *** xxx"},
		{"postgres://u@app?sslmode=disable", "R\x07\xff\xff\xff", "invalid body length"},
		{"u@tcp(app)/", "\x01\x00\x00\x00\x0a", "malformed"},
		{"u@tcp(app)/", "\x04\x00\x00\x00\xfd\xff\xff\xff", "invalid connection"},
		{"u@tcp(app)/", "\x09\x00\x00\x00\xfe\xff\xff\xff\x01\x00\x00\x00\x00", "invalid connection"},
		{"u@tcp(app)/?tls=true", "-", `"tls" is not allowed`},
		{"u@tcp(app)/", "", "no reply within 100ms"},
		{"postgres://u@app", "", "no reply within 100ms"},
		{"http://app", "", "no reply within 100ms"},
	} {
		s := sourceAt(listen(t, func(conn net.Conn) {
			_, _ = io.WriteString(conn, c.reply)
			_, _ = io.Copy(io.Discard, conn)
		}), c.address)
		if c.reply == "" {
			s.Record.Timeout = 100 * time.Millisecond
		}
		expect(t, s, "LLEN a", c.want)
	}
}
