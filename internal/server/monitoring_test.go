package server

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/pki"
	"github.com/asctl/as/test/tier"
)

// monitoring has what Prometheus and Grafana need to watch a cluster.
const monitoring = "../../deploy/monitoring"

// withCertificates gives a node certificates of a new authority.
func withCertificates(t *testing.T, c *Config) {
	t.Helper()
	directory := filepath.Join(t.TempDir(), "pki")
	ca, err := pki.Init(directory, c.ClusterName, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	authority, err := pki.Open(directory)
	if err != nil {
		t.Fatal(err)
	}
	file, err := authority.IssueNode(c.NodeID, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	c.TLS.Files = pki.Files{Certificate: file, Key: strings.TrimSuffix(file, ".pem") + "-key.pem", Authority: ca}
}

// description matches the name in the text of a prometheus.Desc.
var description = regexp.MustCompile(`fqName: "(.*?)"`)

// served returns the names of the metrics that a node has.
func served(t *testing.T) map[string]bool {
	t.Helper()
	c := dev(t)
	withCertificates(t, &c)
	c.Audit.File = filepath.Join(t.TempDir(), "audit.jsonl")
	n, err := New(c, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	metrics := map[string]bool{}
	for _, d := range n.DescribeMetrics() {
		if found := description.FindStringSubmatch(d.String()); found != nil {
			metrics[found[1]] = true
		}
	}
	return metrics
}

var metricName = regexp.MustCompile(`\b(autoscaling|process)_[a-z_]+\b`)

func TestDashboardAndAlertsUseMetricsThatExist(t *testing.T) {
	served := served(t)
	for _, file := range []string{"dashboard.json", "alerts.yml"} {
		text, err := os.ReadFile(filepath.Join(monitoring, file))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, ".json") && !json.Valid(text) {
			t.Errorf("%s is not valid JSON", file)
		}
		names := metricName.FindAllString(string(text), -1)
		if len(names) < 10 {
			t.Errorf("%s has only the metrics %q", file, names)
		}
		for _, name := range names {
			if !served[strings.TrimSuffix(name, "_bucket")] {
				t.Errorf("%s: nodes have no metric %s", file, name)
			}
		}
	}
}

func TestPrometheusAcceptsConfigurationAndAlerts(t *testing.T) {
	tier.Real(t)
	contracttest.NeedProgram(t, "promtool", "prometheus")
	work := t.TempDir()
	if err := os.CopyFS(work, os.DirFS(monitoring)); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"ca.pem", "as-token"} {
		if err := os.WriteFile(filepath.Join(work, file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"check", "config", "prometheus.yml"}, {"test", "rules", "alerts_test.yml"}} {
		command := exec.Command("promtool", args...)
		command.Dir = work
		if output, err := command.CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", command, err, output)
		}
	}
}
