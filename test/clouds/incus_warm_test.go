package clouds

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

var measuresWarmPool = flag.Bool("warm-pool", false, "compare a scale-out from a warm pool on LXD with a cold one")

const warmEdge = `  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /, interval: 1s}}}}`

const warmBalancer = "balancers: [{provider: edge, pool: web, port: 8080}]"

// warmGroup returns the document of the group "web" with further fields of its spec.
func warmGroup(fields string) string {
	return "kind: Group\nmetadata: {name: web}\nspec: {configuration: web, minSize: 0, maxSize: 1, " + fields + "}\n"
}

func (r *rig) applyDocuments(documents ...string) error {
	_, err := r.try(strings.Join(documents, "---\n"), "apply", "--prune", "--yes", "-f", "-")
	return err
}

// awaitOnly waits until the group "web" has just one instance, in that state, and returns the id of its machine.
func (r *rig) awaitOnly(state string) (machine string) {
	r.Helper()
	r.eventually("one instance is "+state, func() (any, bool) {
		var list struct {
			Instances []struct{ State, MachineID, StatusReason string }
		}
		if err := r.leader().Get(r.Context(), "/v1/namespaces/default/groups/web/instances", &list); err != nil {
			return err, false
		}
		states := map[string]int{}
		for _, i := range list.Instances {
			if i.State != "TERMINATED" {
				states[i.State]++
				machine = i.MachineID
			}
		}
		return list, maps.Equal(states, map[string]int{state: 1})
	})
	return machine
}

func TestIncusWarmPoolLosesItsLeader(t *testing.T) {
	tier.Soak(t, "clouds")
	s, f := newLXD(t, newNetwork())
	f.Others = warmEdge
	r := start(t, f)
	const pool = "warmPool: {size: 1, mode: STOPPED, reuse: true}"
	configuration := "kind: Configuration\nmetadata: {name: web}\nspec: {provider: cloud, image: tiny, ports: [8080], stopTimeout: 5s}\n"
	for fields, words := range map[string]string{
		pool:                                   "needs a probe, a load balancer or a launch hook",
		"warmPool: {size: 1}, " + warmBalancer: "cannot park machines as PAUSED; it has STOPPED",
	} {
		if err := r.applyDocuments(configuration, warmGroup(fields)); err == nil || !strings.Contains(err.Error(), words) {
			t.Fatalf("%s: %v", fields, err)
		}
	}
	check(t, r.applyDocuments(configuration, warmGroup(pool+", "+warmBalancer)))
	machine := r.awaitOnly("WARMED")
	power := func() string { return lxc(t, s, "list --format=csv --columns=s "+machine) }
	for _, step := range []struct{ desired, state, power string }{
		{"1", "IN_SERVICE", "RUNNING"},
		{"0", "WARMED", "STOPPED"},
		{"0", "WARMED", "STOPPED"}, // the next leader's first listing has it parked
		{"1", "IN_SERVICE", "RUNNING"},
	} {
		leader := r.leader()
		r.asctl("group", "set-desired", "web", step.desired)
		for deadline := time.Now().Add(timeout); power() != step.power && time.Now().Before(deadline); {
			time.Sleep(time.Second / 50)
		}
		leader.Kill()
		check(t, leader.Start())
		if now := r.awaitOnly(step.state); now != machine || power() != step.power {
			t.Fatalf("%+v: the instance has %s, and %s is %s", step, now, machine, power())
		}
	}
	r.awaitResponders("http://"+r.Nodes[0].Balancer, []string{machine})
	r.awaitMachines([]string{machine})

	// One apply may exchange the balancer for a launch hook, and back.
	hook := "kind: LifecycleHook\nmetadata: {name: booted, group: web}\nspec: {transition: LAUNCHING}\n"
	check(t, r.applyDocuments(configuration, warmGroup(pool), hook))
	if _, err := r.try("", "hook", "delete", "web/booted", "--yes"); err == nil || !strings.Contains(err.Error(), "last launch hook") {
		t.Errorf("the deletion of the hook: %v", err)
	}
	check(t, r.applyDocuments(configuration, warmGroup(pool+", "+warmBalancer)))
}

const slowFirstBoot = `kind: Configuration
metadata: {name: web}
spec:
  provider: cloud
  image: debian
  ports: [8080]
  userData: |
    #cloud-config
    write_files:
      - path: /etc/systemd/system/web.service
        content: |
          [Service]
          ExecStart=/bin/busybox httpd -f -p 8080 -h /srv
          [Install]
          WantedBy=multi-user.target
    runcmd:
      - sleep 30
      - hostname >/srv/index.html
      - systemctl enable --now web
`

func TestIncusWarmScaleOutTakesAThirdOfAColdOne(t *testing.T) {
	if !*measuresWarmPool {
		t.Skip("needs -warm-pool")
	}
	_, f := newLXD(t, newNetwork())
	f.Others = warmEdge
	r := start(t, f)
	check(t, r.applyDocuments(slowFirstBoot, warmGroup(warmBalancer)))
	cold := r.timeScaleOut()
	r.asctl("group", "set-desired", "web", "0")
	r.awaitMachines(nil)

	check(t, r.applyDocuments(slowFirstBoot, warmGroup(warmBalancer+", warmPool: {size: 1, mode: STOPPED}")))
	parked := r.awaitOnly("WARMED")
	warm := r.timeScaleOut()
	r.awaitResponders("http://"+r.Nodes[0].Balancer, []string{parked})
	result := fmt.Sprintf("cold %.1f s, warm %.1f s: %.2f", cold.Seconds(), warm.Seconds(), warm.Seconds()/cold.Seconds())
	if t.Log(result); 3*warm > cold {
		t.Fail()
	}
}

// timeScaleOut returns the time from the request for an instance to its first response through the balancer.
func (r *rig) timeScaleOut() time.Duration {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: timeout}
	began := time.Now()
	r.asctl("group", "set-desired", "web", "1")
	r.eventually("a machine serves", func() (any, bool) {
		got, err := client.Get("http://" + r.Nodes[0].Balancer)
		if err != nil {
			return err, false
		}
		defer got.Body.Close()
		body, _ := io.ReadAll(got.Body)
		return got.Status, strings.HasPrefix(string(body), "as-i-")
	})
	return time.Since(began)
}
