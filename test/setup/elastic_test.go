package setup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// elasticSite is a site with LXD as its cloud, in 10.0.1.0/24.
type elasticSite struct {
	*site
	cloud *lxdtest.Server
}

// TestElasticHosts runs the commands of docs/guide/elastic-hosts.md, and disturbs the hosts that they buy.
func TestElasticHosts(t *testing.T) {
	tier.Soak(t, "recipes")
	s := elasticSite{site: newSite(t, 1, 2, 3)}
	s.needLimits()
	s.must(s.Services.InNetwork(func() error { s.cloud = lxdtest.New(t, 1); return nil }))
	s.step("cloud and cluster", func(s elasticSite) {
		s.you(s.up())
		s.followRecipe("Prepare the cluster")
		s.follow("Prepare the cloud")
		s.connectCloud()
		s.follow("Add the provider")
		s.deploySizedShop()
		s.follow("Create the host group")
		s.awaitMachines(0)
	})
	s.step("hosts are bought and replaced under load", elasticSite.newImageFailsNoRequest)
	s.step("a host is deleted from outside", elasticSite.deletedHostIsReplaced)
	s.step("a host reboots", elasticSite.rebootedHostServesAgain)
	s.step("a deploy and a job on full hosts", elasticSite.deployAndJobBuyHosts)
	s.step("hosts are given back under load", func(s elasticSite) {
		defer s.startLoad(shop)()
		s.follow("Scale in")
		s.you("sed 's/provider: containers/&, scaleInAfter: 1s/' hosts.yaml | asctl apply -f -")
		s.awaitMachines(0)
		s.await(s.You, listHosts, "^h1 READY, h2 READY, h3 READY$")
	})
	s.step("a host never joins", elasticSite.silentMachineIsDeleted)
}

func (s elasticSite) step(name string, test func(elasticSite)) {
	s.site.step(name, func(inner *site) {
		defer func() {
			if inner.Failed() {
				inner.you("asctl host list; asctl explain group hosts --verbose; asctl explain group shop --verbose; asctl doctor; true")
			}
		}()
		test(elasticSite{inner, s.cloud})
	})
}

func (s elasticSite) lxc(words string) string {
	s.Helper()
	output, err := s.cloud.LXC(strings.Fields(words)...)
	s.must(err)
	return output
}

// connectCloud routes between the rig and the machines, and provides what the page presumes.
func (s elasticSite) connectCloud() {
	s.lxc("network set br0 ipv4.address 10.0.1.1/24")
	s.must(s.cloud.Command("ip", "route", "add", "10.0.0.0/24", "via", "198.19.1.1").Run())
	s.on(s.Services, `echo 1 >/proc/sys/net/ipv4/ip_forward; ip route add 10.0.1.0/24 via "$1"`, s.cloud.Address)
	s.must(s.cloud.Share("/etc/hosts", []byte("127.0.0.1 localhost\n"+s.on(s.Services, "cat /srv/names/services")+"\n")))
	s.must(s.cloud.Share(rig.TrustStore, []byte(s.on(s.Services, "cat /srv/ca.pem"))))
	image := s.lxc("image list docker --format=csv --columns=f")
	s.lxc("image alias create docker-1 " + image)
	s.lxc("image alias create docker-2 " + image)

	s.lxc("config set core.https_address 10.0.1.1:8443")
	cert := filepath.Join(s.TempDir(), "as.crt")
	s.must(os.WriteFile(cert, []byte(s.on(s.You, "cat "+clusterDirectory+"/as.crt")), 0o600))
	s.lxc("config trust add " + cert)
	s.must(s.You.Copy(s.cloud.Path("lxd/server.crt"), clusterDirectory+"/server.crt"))
}

// deploySizedShop runs containers of which three fit on each host, as on the page.
func (s elasticSite) deploySizedShop() {
	s.awaitHealthy()
	s.on(s.You, `reserved=$(awk '/MemTotal/ {print int($2 / 1024) - 1792}' /proc/meminfo)
		for host in h1 h2 h3; do asctl host update containers/$host --reserved-memory-mib $reserved; done`)
	s.writeManifest("shop", "image: "+rig.Image+":1")
	s.you("sed -i 's/memoryMib: 64/cpuMillis: 500, memoryMib: 512/' shop.yaml; asctl apply -f shop.yaml --wait")
}

func (s elasticSite) follow(heading string) string {
	s.Helper()
	shorten := strings.NewReplacer("onChange: refresh", "onChange: refresh, checkpointDelay: 1s, bakeTime: 1s")
	return s.followSection("guide/elastic-hosts.md", heading, shorten)
}

// awaitMachines waits until the cloud has so many machines, and none of the unwanted ones. It returns their names.
func (s elasticSite) awaitMachines(count int, unwanted ...string) (names []string) {
	s.Helper()
	s.must(rig.Retry(s.Context(), func() error {
		names = strings.Fields(s.lxc("list --format=csv --columns=n"))
		hasUnwanted := slices.ContainsFunc(names, func(name string) bool { return slices.Contains(unwanted, name) })
		if len(names) != count || hasUnwanted {
			return fmt.Errorf("the cloud has %v; want %d machines, and none of %v", names, count, unwanted)
		}
		return nil
	}))
	return names
}

// awaitShop waits until so many different containers respond.
func (s elasticSite) awaitShop(count int) {
	s.Helper()
	const responders = "curl -fs -m 5 --fail-early 'https://" + shop + "/?[1-140]' | sort -u | wc -l"
	s.await(s.You, responders, fmt.Sprintf("^%d$", count))
}

func (s elasticSite) newImageFailsNoRequest() {
	defer s.startLoad(shop)()
	s.match(s.follow("Scale out"), `containers/i-\w+ +READY`, `fit\s+on\s+no\s+host`, "EUR")
	s.you(hostsOf("shop"), `^(\S+\s){14}$`)
	old := s.awaitMachines(2)
	s.follow("Replace hosts")
	s.awaitMachines(2, old...)
	s.awaitShop(14)
	const expected = "^ |" + busyMachine
	s.await(s.You, "asctl doctor | sed -E '/"+expected+"/d'", "^(nothing is late.*)?$")
}

func (s elasticSite) deletedHostIsReplaced() {
	victim := s.awaitMachines(2)[0]
	s.lxc("delete --force " + victim)
	s.awaitMachines(2, victim)
	s.awaitShop(14)
	s.await(s.You, listHosts, `^(\S+ READY(, )?){5}$`)
}

func (s elasticSite) rebootedHostServesAgain() {
	s.lxc("restart " + s.awaitMachines(2)[0])
	s.awaitShop(14)
	s.await(s.You, listHosts, `^(\S+ READY(, )?)+$`)
}

func (s elasticSite) deployAndJobBuyHosts() {
	defer s.startLoad(shop)()
	s.you("asctl group update shop --min 15 --max 18 --wait")
	s.you("asctl configuration update shop --image " + rig.Image + ":2 && asctl group refresh shop --fast --wait")
	s.you(getShop, " v2\n$")
	s.you("asctl group update shop --min 18 --wait")
	s.you("asctl job run shop --detach -- serve")
	s.await(s.You, "asctl job list shop", "RUNNING")
	s.awaitMachines(4)
	s.you("asctl job cancel --yes $(asctl job list shop --jq '.jobs[0].name')")
	s.you("asctl group update shop --min 14 --desired 14 --wait") // the size from which the page scales in
}

// silentMachineIsDeleted boots an image without sshd.
func (s elasticSite) silentMachineIsDeleted() {
	s.you(`sed -e 's/docker-2/tiny, stopTimeout: 1s/; s/minSize: 0/minSize: 1/' \
		-e 's/rollout:.*/launchTimeout: 10s/' hosts.yaml | asctl apply -f -`)
	const failed = `asctl instance list hosts --all --jq '.instances[] | select(.state == "TERMINATED").statusReason'`
	s.await(s.You, failed, "the port is closed")
	s.await(s.You, "asctl explain group hosts --verbose", "the port is closed")
	s.you("asctl group update hosts --min 0")
	s.awaitMachines(0)
	s.you("asctl group delete hosts --yes --force --wait")
	s.you(listHosts, "^h1 READY, h2 READY, h3 READY\n$")
}
