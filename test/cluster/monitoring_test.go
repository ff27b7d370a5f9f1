package cluster_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/prometheustest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const monitoredSite = `
kind: Configuration
metadata: {name: web}
spec: {provider: local, command: [%s], ports: [8080], env: {WORK: 0s}}
---
kind: Group
metadata: {name: web}
spec: {minSize: 1, maxSize: 1, configuration: {name: web}, balancers: [{provider: edge, pool: web}]}
---
kind: Rule
metadata: {name: requests, group: web}
spec: {load: {metric: {source: balancer, name: requests}, perInstance: 100}}
`

// startWithAccessControl starts a node that needs credentials, and lets asctl use the administrator's certificate.
func startWithAccessControl(t *testing.T, providers string) (w *world, authority string) {
	o := nodes.Options{Dir: t.TempDir(), Size: 1, Providers: providers}
	if err := o.UseCertificates(); err != nil {
		t.Fatal(err)
	}
	w = start(t, o)
	pki := filepath.Join(o.Dir, "pki")
	w.env = append(w.env, "AS_CACERT="+pki+"/ca.pem", "AS_CLIENT_CERT="+pki+"/admin.pem", "AS_CLIENT_KEY="+pki+"/admin-key.pem")
	return w, pki + "/ca.pem"
}

// quotedIn returns what the pattern's first group matches in a file of the repository.
func quotedIn(t *testing.T, file, pattern string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s has nothing like %s", file, pattern)
	}
	return string(found[1])
}

// promQL returns the values that Prometheus has for an expression now.
func promQL(address, expression string) (values []float64, _ error) {
	response, err := http.PostForm("http://"+address+"/api/v1/query", url.Values{"query": {expression}})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var body struct {
		Error string
		Data  struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
		return nil, fmt.Errorf("%s: %w", expression, err)
	}
	if body.Error != "" {
		return nil, fmt.Errorf("%s: %s", expression, body.Error)
	}
	for _, series := range body.Data.Result {
		value, _ := strconv.ParseFloat(series.Value[1].(string), 64)
		values = append(values, value)
	}
	return values, nil
}

func TestPrometheusFillsTheDashboardBehindHAProxyAndFindsInstances(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	p := startProxy(t)
	compute, _, _ := strings.Cut(processProviders(), "  balancer:\n")
	w, authority := startWithAccessControl(t, compute+fmt.Sprintf(
		"  balancer:\n    edge: {type: haproxy, sockets: [%q], pools: {web: {backend: be_web}}}\n", "unix:"+p.directory+"/admin.sock"))
	w.manifestCommand(fmt.Sprintf(monitoredSite, webapp()), "apply --wait", 0)
	p.visit()

	token := w.file("as-token", w.token("token", "create", "--description", "prometheus", "--grant", "viewer@*")+"\n")
	tls, node := fmt.Sprintf("tls_config: {ca_file: %q}", authority), w.Nodes[0].HTTP
	ofNodes := strings.Replace(quotedIn(t, "deploy/monitoring/prometheus.yml", `(authorization: .*)`), "as-token", token, 1)
	ofDiscovery := strings.Replace(quotedIn(t, "docs/scaling/metrics.md", "`(authorization: .*?)`"), "FILE", token, 1)
	address, _ := prometheustest.Start(t, func(string) string {
		return fmt.Sprintf(`{job_name: as, scrape_interval: 1s, scheme: https, %[1]s, %[2]s, static_configs: [{targets: [%[4]q]}]},
			{job_name: web, scrape_interval: 1s, http_sd_configs: [{%[1]s, %[3]s,
			url: "https://%[4]s/v1/namespaces/default/groups/web/targets?format=http-sd&port=8080"}]}`, tls, ofNodes, ofDiscovery, node)
	})
	wantValues := func(what, expression string, isRight func([]float64) bool) {
		w.eventually(what, func() error {
			values, err := promQL(address, expression)
			if err == nil && !isRight(values) {
				return fmt.Errorf("%s is %v", expression, values)
			}
			return err
		})
	}
	wantValues("the instance is discovered", `up{job="web", as_group="web"}`, func(v []float64) bool { return len(v) == 1 })

	var dashboard struct {
		Panels []struct {
			Type, Title string
			Targets     []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(quotedIn(t, "deploy/monitoring/dashboard.json", `(?s)(.*)`)), &dashboard); err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$job", "as", "$namespace", ".*", "$group", ".*", "$__rate_interval", "1m")
	positive := []string{"Capacity", "Value", "Load", "Recommendation", "Requests"}
	present := []string{"Errors", "Open requests"}
	checked := 0
	for _, panel := range dashboard.Panels {
		isPositive, isPresent := slices.Contains(positive, panel.Title), slices.Contains(present, panel.Title)
		if isPositive || isPresent {
			checked++
		}
		for _, target := range panel.Targets {
			wantValues("panel "+panel.Title, variables.Replace(target.Expr), func(v []float64) bool {
				if isPositive {
					return len(v) == 1 && v[0] > 0
				}
				return !isPresent || len(v) == 1
			})
		}
	}
	if checked != len(positive)+len(present) {
		t.Errorf("the dashboard has %d of the panels %q and %q", checked, positive, present)
	}
}
