package haproxy

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/test/tier"
)

func TestUnsuitableSettingsServeWithOneWarning(t *testing.T) {
	tier.Real(t)
	for lines, want := range map[string]string{
		"option persist": "option persist",
		"default-server track first/as-i-foreign":                          "track",
		"default-server agent-check agent-port 1":                          "agent-check",
		"cookie S insert\ndefault-server cookie same":                      "cookie",
		"default-server max-reuse 3":                                       "max-reuse",
		"default-server rise 3 max-reuse 3 non-stick max-reuse 4":          "max-reuse",
		".if defined(LIMIT)\ndefault-server maxconn 1\n.endif":             "between .if and .endif",
		"cookie S insert\ndefault-server on-marked-down shutdown-sessions": "on-marked-down",
	} {
		t.Run(lines, func(t *testing.T) {
			p := startWith(t, lines, "default-server maxconn 5")
			b := balancerOf(t, p)
			var log strings.Builder
			b.processes[0].log = hclog.New(&hclog.LoggerOptions{Output: &log})
			one := backend(t, "i-1", nil)
			set(t, b, 1, one) // a new leader may write before it checks
			for range 2 {
				if _, err := b.CheckPool(t.Context(), "http"); err != nil {
					t.Fatal(err)
				}
			}
			if strings.Count(log.String(), want) != 1 {
				t.Errorf("want one warning of %q:\n%s", want, &log)
			}
			awaitTraffic(t, p, "i-1")
			if got := column(t, p, "as-i-1", "slim"); got != "5" {
				t.Errorf("maxconn %q, want that of default-server", got)
			}
			one.Drain = true
			set(t, b, 1, one, backend(t, "i-2", nil))
			awaitTraffic(t, p, "i-2")
		})
	}
}
