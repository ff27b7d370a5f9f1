package dialects

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// OpenTofu creates a group with a propagated tag, and Ansible another without. The two others must find the first.
func TestOtherPeoplesProgramsWork(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	tofu := newOpenTofu(w, "../../examples/terraform/provider.tf", "testdata/modules/main.tf")
	tofu.run("init")
	tofu.shows(tofu.run("apply", "-auto-approve"), "4 added")
	tofu.shows(tofu.run("apply", "-auto-approve", "-var", "release=2"), `0 added, [12] changed, 0 destroyed`)
	tofu.run("plan", "-detailed-exitcode", "-var", "release=2")
	tofu.shows(w.asctl("doctor", "shop"), `Ebs.Encrypted .* has no effect`)
	tagged := w.launched()
	if served := servedAt(w.Nodes[0].Balancer); len(tagged) != 2 || !slices.Contains(tagged, served) {
		t.Fatalf("the traffic source responds from %q; launched: %v", served, tagged)
	}

	w.ansible("ansible", "localhost", "-m", "amazon.aws.autoscaling_group", "-a", `{"name": "other", "min_size": 1, "max_size": 1,
		"launch_template": {"launch_template_name": "`+webImage+`"}, "target_group_arns": ["`+webTargetGroup+`"],
		"wait_for_instances": false}`)
	w.asctl("group", "get", "other", "--wait")
	w.ansible("ansible", "localhost", "-m", "amazon.aws.ec2_launch_template", "-a",
		`{"name": "named", "image_id": "`+webImage+`", "iam_instance_profile": "web"}`)
	tofu.shows(w.asctl("configuration", "get", "named", "-o", "json"), `instance-profile/web`)
	if found := w.ansibleFinds(); !slices.Equal(found, tagged) {
		t.Errorf("Ansible's inventory has %v, want %v", found, tagged)
	}
	prometheus := w.startPrometheus()
	for job, want := range map[string][]string{"tagged": tagged, "all": w.launched()} {
		w.eventually("Prometheus scrapes the job "+job, func() error {
			if found, err := scraped(prometheus, job); err != nil || !slices.Equal(found, want) {
				return fmt.Errorf("%v, want %v: %w", found, want, err)
			}
			return nil
		})
	}
}

func (w *world) file(name, text string) string {
	path := filepath.Join(w.Dir, name)
	w.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (w *world) ansible(program string, args ...string) string {
	w.Helper()
	env := append(w.awsEnv(), "LANG=C.UTF-8", "AWS_REGION="+awsRegion, "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=true")
	out, err := w.command(env, w.installed("bin/"+program), args...)
	w.must(err)
	return out
}

const inventory = `
plugin: amazon.aws.aws_ec2
regions: [us-east-1]
keyed_groups: [{key: tags.Role, prefix: role}]
`

// ansibleFinds returns the instances that respond at the host names of the inventory's group for the tag.
func (w *world) ansibleFinds() (ids []string) {
	var groups map[string]struct{ Hosts []string }
	w.must(json.Unmarshal([]byte(w.ansible("ansible-inventory", "-i", w.file("shop.aws_ec2.yml", inventory), "--list")), &groups))
	for _, host := range groups["role_web"].Hosts {
		ids = append(ids, servedAt(host+":8080"))
	}
	slices.Sort(ids)
	return ids
}

const discovery = `
global: {scrape_interval: 2s}
scrape_configs:
  - job_name: tagged
    ec2_sd_configs:
      - {endpoint: %[1]q, region: us-east-1, port: 8080, refresh_interval: 5s, filters: [{name: "tag:Role", values: [web]}]}
  - job_name: all
    ec2_sd_configs:
      - {endpoint: %[1]q, region: us-east-1, port: 8080, refresh_interval: 5s}
`

func (w *world) startPrometheus() (address string) {
	ports, err := nodes.FreePorts(1)
	w.must(err)
	c := exec.CommandContext(w.Context(), w.need("prometheus", "/usr/bin/prometheus"), "--web.listen-address", ports[0], "--log.level", "warn",
		"--config.file", w.file("prometheus.yml", fmt.Sprintf(discovery, w.endpoint)), "--storage.tsdb.path", w.TempDir())
	// Prometheus brings its own HTTP client, with which the SDK takes no AWS_CA_BUNDLE.
	c.Env, c.Stderr = append(w.awsEnv(), "AWS_CA_BUNDLE=", "SSL_CERT_FILE="+w.caFile()), w.Output()
	w.must(c.Start())
	w.Cleanup(func() { c.Wait() })
	return ports[0]
}

// scraped returns the instances of a job whose last scrape has worked.
func scraped(prometheus, job string) (ids []string, _ error) {
	response, err := (&http.Client{Timeout: timeout}).Get("http://" + prometheus + "/api/v1/targets")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var body struct {
		Data struct {
			ActiveTargets []struct {
				ScrapePool, Health string
				DiscoveredLabels   map[string]string
			}
		}
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	for _, target := range body.Data.ActiveTargets {
		if target.ScrapePool == job && target.Health == "up" {
			ids = append(ids, target.DiscoveredLabels["__meta_ec2_instance_id"])
		}
	}
	slices.Sort(ids)
	return ids, err
}
