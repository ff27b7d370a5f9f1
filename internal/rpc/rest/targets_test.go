package rest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/prometheustest"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/test/tier"
)

// Prometheus discovers the instances in service, and only those, from any node, also
// while the cluster has no leader.
func TestPrometheusDiscoversInstances(t *testing.T) {
	tier.Real(t)
	c := rpctest.Start(t, 2)
	_, _, serving := rpctest.SetUpMoves(t, c)
	c.Lead(nil)
	server := httptest.NewServer(c.Nodes[1].HTTP)
	defer server.Close()
	address, _ := prometheustest.Start(t, func(string) string {
		return fmt.Sprintf("{job_name: web, http_sd_configs: [{url: '%s/v1/%s/targets?format=http-sd&port=9100', refresh_interval: 1s}]}",
			server.URL, rpctest.Other)
	})
	want := map[string]string{}
	for _, i := range serving {
		want[i.GetAddresses()[0]+":9100"] = i.GetName()[strings.LastIndex(i.GetName(), "/")+1:]
	}
	var found map[string]string
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if found = discovered(t, address); fmt.Sprint(found) == fmt.Sprint(want) {
			return
		}
	}
	t.Errorf("discovered %v, want %v", found, want)
}

// discovered returns the instances that Prometheus scrapes, by address.
func discovered(t *testing.T, prometheus string) map[string]string {
	t.Helper()
	response, err := http.Get("http://" + prometheus + "/api/v1/targets?state=active")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	var body struct {
		Data struct {
			ActiveTargets []struct{ Labels map[string]string }
		}
	}
	if err := json.Unmarshal(data, &body); err != nil {
		t.Fatalf("%v: %s", err, data)
	}
	found := map[string]string{}
	for _, target := range body.Data.ActiveTargets {
		found[target.Labels["instance"]] = target.Labels["as_instance"]
	}
	return found
}
