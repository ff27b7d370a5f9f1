package server

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/compute/libvirt"
	"github.com/asctl/as/internal/providers/compute/plugin"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/metricsource/prometheus"
	"github.com/asctl/as/internal/providers/metricsource/web"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/trust/pki"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestEachExpiringFileIsReportedOnceUntilItIsRenewed(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var files []string
		expiring := func() string {
			file, _ := contracttest.Certificate(t)
			files = append(files, file)
			return file
		}
		both := func() secret.ClientFiles { return secret.ClientFiles{CAFile: expiring(), CertFile: expiring()} }
		n, shared := &Node{}, both()
		n.config.TLS.Files.Authority = expiring()
		n.config.Issuers = []oidc.Issuer{{CAFile: expiring()}, {}}
		n.config.Providers.Compute = Named[providers.Compute]{
			"a": &docker.Settings{Hosts: map[string]docker.Host{"h1": {TLS: shared}, "h2": {TLS: shared}}},
			"b": &libvirt.Settings{Hosts: map[string]libvirt.Host{"h1": {TLS: both()}}},
			"c": &plugin.Settings{TLS: both()},
		}
		n.config.Providers.MetricSource = Named[providers.MetricSource]{
			"d": &prometheus.Settings{Settings: web.Settings{TLS: both()}},
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = n.watchExpiry(ctx) }()
		time.Sleep(time.Second)
		fresh, err := pki.Init(filepath.Join(t.TempDir(), "pki"), "main", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		renewed, _ := os.ReadFile(fresh)
		old, _ := os.ReadFile(files[0])
		bundle := append(bytes.Repeat(renewed, 100), old...)
		for i, file := range files {
			if got := fmt.Sprint(n.expiring.Load()); strings.Count(got, file) != 1 {
				t.Errorf("want %s once in %s", file, got)
			}
			if err := os.WriteFile(file, [][]byte{bundle, renewed}[min(i, 1)], 0o600); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		if got := n.expiring.Load().([]autoscaling.Condition); len(got) > 0 {
			t.Errorf("after the renewal: %v", got)
		}
	})
}

func TestAProvidersExpiringAuthorityIsAWarningOfDoctor(t *testing.T) {
	c := dev(t)
	file, _ := contracttest.Certificate(t)
	source := metricSourceTypes.defaults("prometheus").(*prometheus.Settings)
	source.URL, source.TLS.CAFile = "https://127.0.0.1:1", file
	c.Providers.MetricSource = Named[providers.MetricSource]{"metrics": source}
	conn, _ := runWithGroup(t, c)
	request := &pb.ListFindingsRequest{
		Parent: "namespaces/default", Filter: `kind = "CERTIFICATE_EXPIRING" AND severity = WARNING`,
	}
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		got, err := pb.NewDecisionServiceClient(conn).ListFindings(t.Context(), request)
		if strings.Contains(got.String(), file) {
			return
		}
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("findings: %v, %v", got, err)
		}
	}
}
