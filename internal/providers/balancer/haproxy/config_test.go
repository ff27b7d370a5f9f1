package haproxy

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// namesakes has a frontend with the name of the backend before it. The lines of a test follow.
const namesakes = `
global
  stats socket %[1]s/admin.sock level admin
  stats socket %[1]s/operator.sock level operator
  setenv LIMIT 7
  external-check
  insecure-fork-wanted
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
  option idle-close-on-response
backend first
  server as-i-foreign 127.0.0.1:1
frontend http
  bind unix@%[1]s/http.sock
  default_backend http
backend http
`

func startWith(t *testing.T, lines ...string) *proxy {
	t.Helper()
	p := configure(t, namesakes+strings.Join(lines, "\n")+"\n")
	p.start(t)
	t.Cleanup(p.kill)
	return p
}

// column returns a field of a server's statistics.
func column(t *testing.T, p *proxy, server, name string) string {
	t.Helper()
	rows, err := parseTable(p.run(t, "show stat"))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rows {
		if r.text("pxname") == "http" && r.text("svname") == server {
			return r.text(name)
		}
	}
	return ""
}

func TestCommonBackendsServe(t *testing.T) {
	tier.Real(t)
	for _, lines := range []string{
		"",
		"balance first",
		"balance random",
		"balance source\nhash-type consistent",
		"stick-table type string size 1k\nstick on hdr(host)",
		"option httpchk\nhttp-check send meth GET uri /up hdr Host example.com\nhttp-check expect status 200",
		"option tcp-check\ntcp-check connect",
		"http-reuse always\noption forwardfor\nhttp-send-name-header Server\ncompression algo gzip",
		"default-server check init-addr last,libc,none resolve-prefer ipv4 weight 9 disabled observe layer7",
		"default-server on-marked-down shutdown-sessions",
		"server sorry 127.0.0.1:1 check backup",
	} {
		t.Run(lines, func(t *testing.T) {
			p := startWith(t, lines)
			b := balancerOf(t, p)
			if _, err := b.CheckPool(t.Context(), "http"); err != nil {
				t.Fatal(err)
			}
			set(t, b, 1, backend(t, "i-1", nil))
			eventually(t, "the target is healthy", func() bool { return readStatus(t, b)["i-1"].Health == providers.TargetHealthy })
			before := trafficOf(t, b, "http").Requests
			if got := p.get(t, "http", "/"); got != "i-1" {
				t.Errorf("the response is from %q", got)
			}
			eventually(t, "the request is counted", func() bool { return trafficOf(t, b, "http").Requests == before+1 })
			if got := readStatus(t, b); len(got) != 1 {
				t.Errorf("status %v has servers of another backend", got)
			}
		})
	}
}

func TestWhatCannotWorkIsNamed(t *testing.T) {
	tier.Real(t)
	for _, test := range []struct {
		lines string
		class providers.Class
		words string
	}{
		{"balance static-rr", providers.Failed, `Replace "balance static-rr" with`},
		{"balance source", providers.Failed, `Add "hash-type consistent" to "balance source"`},
		{"balance uri", providers.Failed, `Add "hash-type consistent" to "balance uri"`},
		{"option external-check\nexternal-check command /bin/true", providers.InvalidConfiguration, `"option external-check"`},
	} {
		t.Run(test.lines, func(t *testing.T) {
			_, err := balancerOf(t, startWith(t, test.lines)).CheckPool(t.Context(), "http")
			contracttest.WantError(t, err, test.class, test.words)
		})
	}
}

func TestPoolWithServersIsCheckedToo(t *testing.T) {
	tier.Real(t)
	p := startWith(t)
	set(t, balancerOf(t, p), 1, dead(t, "i-1"))
	check := func(change func(*Balancer), class providers.Class, words string) {
		t.Helper()
		b := balancerOf(t, p)
		change(b)
		_, err := b.CheckPool(t.Context(), "http")
		contracttest.WantError(t, err, class, words)
	}
	check(func(b *Balancer) { b.processes[0].address = p.directory + "/operator.sock" },
		providers.Unauthorized, `at level operator; add "level admin"`)
	check(func(b *Balancer) { b.pools["http"].ServerOptions = "colour blue" }, providers.Failed, "'colour'")
	check(func(b *Balancer) { b.pools["http"].ServerOptions = "max-reuse 3" }, providers.Failed, "from server-options")
	check(func(b *Balancer) { b.pools["http"].ServerOptions = "id 7" }, providers.InvalidConfiguration, `"id"`)
	check(func(b *Balancer) { b.pools["http"].configFiles = []string{p.directory + "/none"} },
		providers.InvalidConfiguration, "config-files: open")
	check(func(b *Balancer) { b.pools["http"].configFiles = []string{os.DevNull} },
		providers.InvalidConfiguration, "config-files have no backend http")
	check(func(b *Balancer) { b.processes[0].master = balancerOf(t, p).processes[0] },
		providers.InvalidConfiguration, "option -S")
}

func TestSectionIsReadAsHAProxyReadsIt(t *testing.T) {
	const text = `
defaults base
  default-server inter 3s # fall 9
  option persist
defaults
  default-server maxconn 1
backend plain
peers others
  default-server ssl
listen "named" from base
  no option persist
  default-server maxconn "${LIMIT}" minconn "${UNSET-2}" sni 'str(a b)' crt a\#b
  stick on src
defaults derived from base
backend last
defaults
backend reset
defaults
  option external-check
backend external
  option log-health-checks
backend http
  option httpchk GET /
backend tcp
  option tcp-check
`
	for backend, want := range map[string]section{
		"plain": {serverDefaults: []string{"maxconn", "1"}},
		"named": {serverDefaults: []string{"inter", "3s", "maxconn", "7", "minconn", "2", "sni", "str(a b)", "crt", "a#b"}, sticks: true},
		"last":  {serverDefaults: []string{"inter", "3s"}, persist: true},
		"reset": {},

		"external": {externalCheck: true}, "http": {}, "tcp": {},
	} {
		if got, found := parseSection(text, backend, map[string]string{"LIMIT": "7"}); !found || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", backend, got, want)
		}
	}
}

func TestDefaultServerWinsOverDefaultsOnly(t *testing.T) {
	s := section{serverDefaults: strings.Fields("inter 5s rise 3 maxconn 9")}
	for options, want := range map[string]string{
		defaultOptions: "inter 5s rise 3 maxconn 9 check fastinter 500ms downinter 1s fall 2",
		"maxconn 2":    "inter 5s rise 3 maxconn 9 check maxconn 2",
	} {
		if got := strings.Join(Pool{ServerOptions: options}.template(s).words(), " "); got != want {
			t.Errorf("server-options %q: %q, want %q", options, got, want)
		}
	}
}

func TestChecksFollowTheTransportOfTheTraffic(t *testing.T) {
	for defaults, want := range map[string]string{
		"ssl send-proxy-v2":                   "ssl send-proxy-v2 check check-ssl check-send-proxy",
		"ssl send-proxy port 81":              "ssl send-proxy port 81 check",
		"ssl no-check-ssl":                    "ssl check",
		"ssl send-proxy no-ssl no-send-proxy": "check",
	} {
		if got := strings.Join(Pool{}.template(section{serverDefaults: strings.Fields(defaults)}).words(), " "); got != want {
			t.Errorf("default-server %s: %q, want %q", defaults, got, want)
		}
	}
}

func TestALaterCheckReplacesAnExternalOne(t *testing.T) {
	tier.Real(t)
	p := startWith(t, "option external-check", "external-check command /bin/false", "option httpchk GET /healthz")
	set(t, balancerOf(t, p), 1, backend(t, "i-1", nil))
	awaitTraffic(t, p, "i-1")
}

func TestNoServerIsAddedUnderAnExternalCheck(t *testing.T) {
	tier.Real(t)
	p := startWith(t, "option external-check", "external-check command /bin/true")
	err := balancerOf(t, p).SetTargets(t.Context(), term(1), "http", providers.TargetSet{Targets: []providers.Target{dead(t, "i-1")}})
	contracttest.WantError(t, err, providers.InvalidConfiguration, `"option external-check"`)
	if got := parseServers(p.run(t, "show servers state http")); len(got) > 0 {
		t.Errorf("servers %v", got)
	}
}

// proxyProtocol accepts only connections that start with a line of the PROXY protocol.
type proxyProtocol struct{ net.Listener }

func (l proxyProtocol) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		line, next := "", make([]byte, 1)
		for ; err == nil && next[0] != '\n' && strings.HasPrefix("PROXY ", line[:min(len(line), 6)]); line += string(next) {
			_, err = conn.Read(next)
		}
		if strings.HasPrefix(line, "PROXY ") && err == nil {
			return conn, nil
		}
		conn.Close()
	}
}

func TestDefaultServerAppliesToAddedServers(t *testing.T) {
	tier.Real(t)
	p := startWith(t, "option httpchk GET /healthz", `default-server ssl verify none send-proxy maxconn "${LIMIT}"`)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Backend", "i-1") }))
	s.Listener, s.TLS = proxyProtocol{s.Listener}, &tls.Config{}
	s.StartTLS()
	defer s.Close()
	b := balancerOf(t, p)
	set(t, b, 1, providers.Target{Instance: "i-1", Address: "127.0.0.1", Port: int32(s.Listener.Addr().(*net.TCPAddr).Port), Weight: 1})
	awaitTraffic(t, p, "i-1")
	if got := column(t, p, "as-i-1", "slim"); got != "7" {
		t.Errorf("maxconn %q, want 7", got)
	}

	copied := filepath.Join(t.TempDir(), "copy.cfg")
	os.WriteFile(copied, []byte("backend http\n default-server maxconn 3\n"), 0o600)
	b.pools["http"].configFiles = []string{copied}
	set(t, b, 1, dead(t, "i-2"))
	if got := column(t, p, "as-i-2", "slim"); got != "3" {
		t.Errorf("maxconn %q, want that of config-files", got)
	}
}

// visit sends a request with a cookie, if there is one. It returns who served it, and the client's cookie after it.
func visit(t *testing.T, p *proxy, cookie string) (instance, next string) {
	t.Helper()
	request, _ := http.NewRequest(http.MethodGet, "http://pool/", nil)
	request.Header.Set("Cookie", cookie)
	response, err := p.client("http", false).Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	for _, c := range response.Cookies() {
		cookie = c.Name + "=" + c.Value
	}
	return response.Header.Get("Backend"), cookie
}

func wantSticky(t *testing.T, p *proxy, cookie, instance string) {
	t.Helper()
	for range 4 {
		if got, _ := visit(t, p, cookie); got != instance {
			t.Fatalf("the session %q of %s reached %q", cookie, instance, got)
		}
	}
}

func TestSessionsStickInAllProcessesUntilTheirServerDrains(t *testing.T) {
	tier.Real(t)
	for _, lines := range []string{"cookie S insert indirect nocache", "cookie S insert dynamic\ndynamic-cookie-key secret"} {
		t.Run(lines, func(t *testing.T) {
			targets := []providers.Target{backend(t, "i-1", nil), backend(t, "i-2", nil)}
			twin := fmt.Sprintf("server twin %s:%d disabled", targets[0].Address, targets[0].Port)
			first := startWith(t, lines, "server static 127.0.0.1:1 cookie mine disabled", twin)
			second := startWith(t, lines)
			byKey := column(t, first, "twin", "cookie")
			set(t, balancerOf(t, first), 1, targets...)
			b := balancerOf(t, first, second) // of the next leader
			set(t, b, 2, targets...)
			awaitTraffic(t, first, "i-1", "i-2")
			awaitTraffic(t, second, "i-1", "i-2")
			if got := column(t, first, "static", "cookie"); got != "mine" {
				t.Errorf("the static server has the cookie %q", got)
			}
			if got := column(t, first, "as-i-1", "cookie"); strings.Contains(lines, "secret") && got != byKey {
				t.Errorf("the cookie is %q, but %q by the backend's key", got, byKey)
			}
			instance, cookie := visit(t, first, "")
			wantSticky(t, first, cookie, instance)
			wantSticky(t, second, cookie, instance)

			n := slices.IndexFunc(targets, func(t providers.Target) bool { return t.Instance == instance })
			targets[n].Drain = true
			set(t, b, 2, targets...)
			wantSticky(t, first, cookie, targets[1-n].Instance)
		})
	}
}

func TestStickTableReleasesADrainingServer(t *testing.T) {
	tier.Real(t)
	p := startWith(t, "stick-table type string size 1k", "stick on hdr(host)")
	b := balancerOf(t, p)
	one, two := backend(t, "i-1", nil), backend(t, "i-2", nil)
	set(t, b, 1, one)
	awaitTraffic(t, p, "i-1")
	one.Drain = true
	set(t, b, 1, one, two)
	awaitTraffic(t, p, "i-2")
}

// held returns a target whose requests for /slow last until release is called.
func held(t *testing.T, instance string) (target providers.Target, arrived chan struct{}, release func()) {
	arrived, released := make(chan struct{}, 16), make(chan struct{})
	target = backend(t, instance, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			arrived <- struct{}{}
			select {
			case <-released:
			case <-t.Context().Done():
			}
		}
	})
	return target, arrived, func() { close(released) }
}

func TestQueuedRequestsCountOnceAndOutliveADrain(t *testing.T) {
	tier.Real(t)
	for _, lines := range []string{"default-server maxconn 1", "default-server maxconn 1 on-marked-down shutdown-sessions"} {
		p := startWith(t, lines)
		b := balancerOf(t, p)
		target, _, release := held(t, "i-1")
		set(t, b, 1, target)
		awaitTraffic(t, p, "i-1")
		served := make(chan string, 4)
		for range cap(served) {
			go func() { served <- p.get(t, "http", "/slow") }()
		}
		eventually(t, "three requests wait", func() bool { return column(t, p, "BACKEND", "qcur") == "3" })
		eventually(t, "four requests are open", func() bool { return trafficOf(t, b, "http").Open == 4 })
		target.Drain = true
		set(t, b, 1, target, backend(t, "i-2", nil))
		eventually(t, "the other target has served the queue", func() bool { return len(served) == 3 })
		if got := readStatus(t, b)["i-1"]; !got.Drain || got.OpenRequests != 1 {
			t.Errorf("%s: the draining target is %+v", lines, got)
		}
		release()
		if got := []string{<-served, <-served, <-served, <-served}; !slices.Equal(got, []string{"i-2", "i-2", "i-2", "i-1"}) {
			t.Errorf("%s: responses from %q", lines, got)
		}
	}
}

func TestUnhealthyTargetServesWhileTheOtherFailsItsCheck(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	var fails [2]atomic.Bool
	var targets []providers.Target
	for n := range fails {
		targets = append(targets, backend(t, fmt.Sprint("i-", n), func(w http.ResponseWriter, _ *http.Request) {
			if fails[n].Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
	}
	targets[0].Unhealthy = true
	set(t, b, 1, targets...)
	for _, step := range []struct {
		fails   [2]bool
		serving string
		health  providers.TargetHealth
	}{
		{[2]bool{false, false}, "i-1", providers.TargetHealthy},
		{[2]bool{false, true}, "i-0", providers.TargetHealthy},
		{[2]bool{false, false}, "i-1", providers.TargetHealthy},
		{[2]bool{true, false}, "i-1", providers.TargetUnhealthy},
	} {
		fails[0].Store(step.fails[0])
		fails[1].Store(step.fails[1])
		eventually(t, fmt.Sprintf("%+v", step), func() bool {
			return readStatus(t, b)["i-0"].Health == step.health && slices.Equal(p.traffic(t, "http"), []string{step.serving})
		})
	}
}

func TestServerAtAnotherPortIsDrift(t *testing.T) {
	tier.Real(t)
	p := startProxy(t)
	b := balancerOf(t, p)
	one, two := backend(t, "i-1", nil), backend(t, "i-2", nil)
	var found []providers.Difference
	ctx := providers.OnDifference(t.Context(), func(d providers.Difference) { found = append(found, d) })
	write := func() {
		if err := b.SetTargets(ctx, term(1), "http", providers.TargetSet{Index: 1, Targets: []providers.Target{one, two}}); err != nil {
			t.Fatal(err)
		}
	}
	write()
	one.Port, two.Port = two.Port, one.Port
	write()
	write()
	p.run(t, fmt.Sprintf("set server http/%s addr 127.0.0.1 port %d", serverAt(t, p, one).name, two.Port))
	write()
	if len(found) != 1 || !slices.Equal(found[0].Missing, []string{"i-1"}) || len(found[0].Extra) > 0 {
		t.Errorf("drift %+v, want only i-1 missing, once", found)
	}
	awaitTraffic(t, p, "i-1", "i-2")
}

func TestMasterSocketsAndConfigFilesAreChecked(t *testing.T) {
	s := Settings{Sockets: []string{"unix:/a", "unix:/b"}, MasterSockets: []string{"/m"}, ConfigFiles: []string{"haproxy.cfg"}}
	const want = `[master-sockets: has 1, must have one for each of the 2 sockets ` +
		`master-sockets: "/m" must be unix:PATH with an absolute path, or tcp:HOST:PORT config-files: "haproxy.cfg" must be an absolute path]`
	if got := fmt.Sprint(s.Validate(1)); got != want {
		t.Errorf("mistakes %s", got)
	}
}
