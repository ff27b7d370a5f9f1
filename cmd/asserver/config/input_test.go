package config

import (
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/asctl/as/internal/providers/compute/sim"
)

func TestAFileMayBeWrittenAsPeopleDo(t *testing.T) {
	file := "---" + node + `
auto-join: Yes
metrics-open: tRUE
backup: {interval: 1d}
audit: {max-size-mib: 1Gi}
providers:
  compute:
    sim: {type: sim, directory: d, launch-delay: 1d12h}
  metric-source:
    prom: {type: prometheus, url: "http://127.0.0.1:1", headers: {X-Key: hunter2}}
---
# the end
`
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(file, "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{file, wide} {
		c, err := load(t, text, "--backup-interval", "2d")
		if err != nil || c.Mistakes() != nil {
			t.Fatal(err, c.Mistakes())
		}
		s := c.Server
		if !s.AutoJoin || !s.MetricsOpen || s.Backup.Interval != 48*time.Hour || s.Audit.MaxSizeMiB != 1024 ||
			s.Providers.Compute["sim"].(*sim.Settings).LaunchDelay != 36*time.Hour || strings.Contains(s.Text, "hunter2") {
			t.Errorf("got %+v", s)
		}
	}
}

func TestAKeyInAnotherStyleGetsASuggestion(t *testing.T) {
	for text, want := range map[string]string{
		"node_id: n1": "did you mean node-id?", "dataDir: d": "did you mean data-dir?", "Providers: {}": "did you mean providers?",
		"tls: {cert_file: f}": "tls.cert_file: unknown key: did you mean cert-file?", "audit: {max-size-mib: 1G}": "write 954",
	} {
		if _, err := load(t, node+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestMistakesAreFoundAndDoNotStopANode(t *testing.T) {
	pools := func(a, b string) string {
		return "providers: {balancer: {edge: {type: builtin, pools: {a: {mode: http, listen: '" + a + "'}, b: {mode: tcp, listen: '" + b + "'}}}}}"
	}
	for text, want := range map[string]string{
		"---\ncluster-name: prod":                        "second document",
		"advertise-grpc-addr: 10.0.0.11172.17.0.1:7400":  `"10.0.0.11172.17.0.1" is neither one IP address`,
		"advertise-grpc-addr: 10.0.0.11 172.17.0.1:7400": "neither one IP address",
		"advertise-http-addr: a.example.com:74800":       "at most 65535",
		pools("127.0.0.1:80", ":80"):                     "pools.b.listen: :80 is taken by providers.balancer.edge.pools.a.listen",
		pools("127.0.0.1:80", "127.0.0.1:7400"):          "is taken by grpc-addr",
		pools("127.0.0.1:80", "127.0.0.2:80"):            "",
		pools("127.0.0.1:0", "127.0.0.1:0"):              "",
		"backup: {directory: missing}":                   "create or mount it",
		"backup: {directory: .}":                         "",
	} {
		c, err := load(t, node+text)
		found := errors.Join(append(c.Mistakes(), c.Server.CheckBackupDirectory())...)
		if err != nil || (found == nil) != (want == "") || found != nil && !strings.Contains(found.Error(), want) {
			t.Errorf("%s: Load: %v; mistakes: %v, want %q", text, err, found, want)
		}
	}
}
