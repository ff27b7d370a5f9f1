package clouds

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"

	"github.com/asctl/as/internal/providers/hetznertest"
	"github.com/asctl/as/test/tier"
)

// says waits until a command prints the words, whether it succeeds or not.
func (r *rig) says(words, command string) {
	r.Helper()
	r.eventually(command+" says "+words, func() (any, bool) {
		out, _ := r.try("", strings.Fields(command)...)
		isSaid := strings.Contains(strings.Join(strings.Fields(out), " "), words)
		if isSaid {
			r.Logf("$ asctl %s\n%.3000s", command, out)
		}
		return out, isSaid
	})
}

// refuses wants a command to fail with the words.
func (r *rig) refuses(words, input, command string) {
	r.Helper()
	out, err := r.try(input, strings.Fields(command)...)
	if err == nil || !strings.Contains(strings.Join(strings.Fields(out), " "), words) {
		r.Errorf("%s: %s, error %v; want %q", command, out, err, words)
	}
}

func ruleOn(metric string, target int) string {
	return fmt.Sprintf(`kind: Rule
metadata: {name: usage, group: web}
spec:
  targetTracking: {metric: {source: provider, name: %s}, target: %d, predictive: false}
`, metric, target)
}

func TestIncusFailedLaunchQuotesItsConsole(t *testing.T) {
	tier.Soak(t, "clouds")
	_, f := newLXD(t, newNetwork())
	f.Group = "launchTimeout: 40s, healthCheck: {types: [PROBE], probe: {port: 8080}}"
	r := start(t, f)
	r.apply("web", 1, `image: debian, stopTimeout: 20s, userData: "#!/bin/sh\necho starting\nnosuchcommand\n"`)
	r.says("nosuchcommand: not found", "instance logs web")
	r.refuses("cannot follow", "", "instance logs web --follow")
	r.leader().Kill()
	r.says(`said: "/var/lib/cloud/instance/scripts/part-001: 3: nosuchcommand: not found"`, "explain group web")
}

func TestIncusGroupFollowsItsMemoryAndNotItsCachedFiles(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	f.Group = "defaultWarmup: 1s" // an instance keeps the warm-up with which it entered service
	r := start(t, f)
	r.apply("web", 1, f.Configuration+", memoryMib: 100")
	machine := r.inService("web", 1)[0]
	r.asctl("group", "update", "web", "--max=2")
	r.refuses(`provider "cloud" of group web does not measure cpu_pressure`, ruleOn("cpu_pressure", 40), "apply -f -")
	lxc(t, s, "exec "+machine+" -- busybox dd if=/dev/zero of=/cached bs=1M count=70 conv=fsync")
	_, err := r.try(ruleOn("memory_utilization", 40), "apply", "-f", "-")
	check(t, err)
	r.eventually("the network has rates", func() (any, bool) {
		out := r.asctl("metric", "query", "web", "network_in", "--source=provider", "--period=10s", "--since=1m", "-o", "json")
		return out, strings.Count(out, `"time"`) >= 2
	})
	r.awaitMachines(r.inService("web", 1))
	lxc(t, s, "exec "+machine+" -- busybox mount -t tmpfs none /tmp")
	lxc(t, s, "exec "+machine+" -- busybox dd if=/dev/zero of=/tmp/used bs=1M count=70")
	r.inService("web", 2)
	t.Log(r.asctl("metric", "query", "web", "memory_utilization", "--source=provider", "--period=10s", "--since=5m"))
}

func TestHetznerSaysWhatIsSoldOutFullOrMissing(t *testing.T) {
	tier.Soak(t, "clouds")
	f, api := hetznerFixture(t)
	api.With(func(p *hetznertest.Project) {
		p.SoldOut = []string{"cx23@fsn1"}
		p.PlacementGroups = []schema.PlacementGroup{{ID: 7, Name: "apart", Servers: make([]int64, hetznertest.MaxPlaced-2)}}
	})
	r := start(t, f)
	const spread = "image: debian-13, instanceTypes: [{type: cx23}, {type: cpx22}], providerConfig: {placementGroup: apart}"
	r.apply("web", 2, spread)
	r.inService("web", 2)
	r.leader().Kill()
	r.says("2 instances of type cpx22 in place of cx23, which was sold out", "explain group web")
	r.says("EUR an hour instead of", "explain group web")
	r.apply("web", 3, spread)
	r.says("placementGroup apart is full", "explain group web")
	r.refuses("keeps no output", "", "instance logs web")
	r.refuses("cannot follow", "", "instance logs web --follow")
	r.refuses("does not measure memory_utilization", ruleOn("memory_utilization", 40), "apply -f -")
	r.refuses(`unknown field "serverGroup"`, `{kind: Configuration, metadata: {name: other}, spec: {provider: cloud, `+
		strings.Replace(spread, "placementGroup", "serverGroup", 1)+"}}", "apply -f -")
}
