package docker

import (
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/tier"
)

var rewritesTable = flag.Bool("update", false, "rewrite testdata/table.nft")

func addressList(texts ...string) (list []netip.Addr) {
	for _, text := range texts {
		list = append(list, netip.MustParseAddr(text))
	}
	return list
}

func exampleTable() portTable {
	allow, _ := (&PrivatePorts{Allow: []string{"10.0.8.0/24", "10.0.8.50", "fd00::50"}}).networks()
	return portTable{
		closed:    addressList("10.0.0.12", "10.0.0.11", "fd00::13"),
		admitted:  addressList("10.0.0.1", "10.0.0.12", "10.0.0.11", "10.0.0.11", "fd00::13", "fd00::1"),
		openPorts: []uint16{80, 7400, 40000},
		allow:     allow,
		relays:    []relaySource{{"as-0123456789ab", netip.MustParseAddr("10.213.7.140")}},
		bridges:   []string{"as-0123456789ab"},
		home:      "docker0",
	}
}

func TestTheTableIsAsInItsFile(t *testing.T) {
	const file = "testdata/table.nft"
	got := exampleTable().text()
	if *rewritesTable {
		orPanic(0, os.WriteFile(file, []byte(got), 0o644))
	}
	if got != string(orPanic(os.ReadFile(file))) {
		t.Errorf("the table is not that of %s; -update rewrites it:\n%s", file, got)
	}
}

func TestAMalformedNetworkInAllowIsRefused(t *testing.T) {
	for entry, want := range map[string]string{
		"10.0.0.0/33":        `private-ports.allow: "10.0.0.0/33" must be a network such as 10.0.0.0/24, or one address`,
		"proxy.example.com":  "must be a network",
		"":                   "must be a network",
		"fe80::1%eth0":       "must be a network",
		"::ffff:10.0.0.1":    "must be a network",
		"10.0.0.0/8 accept;": "must be a network",
		"10.0.0.5/24":        "must be the network 10.0.0.0/24, or the address 10.0.0.5",
	} {
		s := Settings{PrivatePorts: &PrivatePorts{Allow: []string{"10.0.0.0/8", "10.1.2.3", "fd00::/64", entry}}}
		s.SetDefaults()
		if errs := s.Validate(3); len(errs) != 1 || !strings.Contains(errs[0].Error(), want) {
			t.Errorf("%q: %v, want %q", entry, errs, want)
		}
	}
}

func TestANameKeepsItsAddressesWhileItDoesNotResolve(t *testing.T) {
	const name = "no..name" // the resolver refuses it without a request
	if _, err := (resolvedNames{}).lookUp(t.Context(), []string{name}); !errors.As(err, new(openPorts)) {
		t.Errorf("an unknown name gives %v, and must leave the ports open", err)
	}
	got, err := resolvedNames{name: addressList("10.0.0.1")}.lookUp(t.Context(), []string{name, "10.0.0.2"})
	if fmt.Sprint(got) != "[10.0.0.1 10.0.0.2]" || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAnotherClustersLoaderIsReplacedOnlyIfItProtectsNothing(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	fence := providers.Fence{Cluster: "ours", Incarnation: string(autoscaling.NextIncarnation(autoscaling.TimeOf(began), "unique"))}
	for name, c := range map[string]struct {
		owner       string
		created     time.Duration // after the caller's incarnation began
		clusters    []string      // of the host's other containers
		isAbandoned bool
	}{
		"a takeover":                  {"theirs", -time.Minute, nil, true},
		"a newer one on an idle host": {"theirs", 0, nil, false},
		"only the caller runs there":  {"theirs", time.Minute, []string{"ours"}, true},
		"its cluster runs there":      {"theirs", -time.Minute, []string{"theirs"}, false},
		"both run there":              {"theirs", -time.Minute, []string{"ours", "theirs"}, false},
		"another provider":            {"ours", -time.Minute, nil, false},
	} {
		loader := container.Summary{ID: "loader", Created: began.Add(c.created).Unix(), Labels: map[string]string{labelCluster: c.owner}}
		all := []container.Summary{loader}
		for _, cluster := range c.clusters {
			all = append(all, container.Summary{ID: cluster, Labels: map[string]string{labelCluster: cluster}})
		}
		if got := isLoaderAbandoned(fence, &loader, all); got != c.isAbandoned {
			t.Errorf("%s: abandoned is %t", name, got)
		}
	}
}

func TestTheTableClosesPortsOverIPv6(t *testing.T) {
	tier.Real(t)
	for program, debian := range map[string]string{"nft": "nftables", "ip": "iproute2", "tini": "tini", "busybox": "busybox-static"} {
		contracttest.NeedProgram(t, program, debian)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: networks need root")
	}
	h := orPanic(hosttest.Start(""))
	t.Cleanup(h.Close)
	orPanic(0, os.WriteFile(h.Path("table"), []byte(exampleTable().text()), 0o600))
	const script = `cd "$1"; echo open >index.html; nft -f table
mount -t tmpfs none /run; ip netns add client; ip link add eth0 type veth peer name eth0 netns client
ip address add fd00::13/64 dev eth0 nodad; ip link set eth0 up; ip -n client link set eth0 up
for port in 40000 40001; do busybox httpd -p "[fd00::13]:$port" </dev/null >/dev/null 2>&1; done
for try in 1:40001 50:40001 99:40001 99:40000; do
	ip -n client address flush dev eth0 scope global; ip -n client address add "fd00::${try%:*}/64" dev eth0 nodad
	ip netns exec client timeout 20 busybox wget -qO- "http://[fd00::13]:${try#*:}/" 2>&1 | grep -o 'open\|refused'
done`
	out, err := h.Command("sh", "-ec", script, "sh", h.Path("")).CombinedOutput()
	if string(out) != "open\nopen\nrefused\nopen\n" {
		t.Errorf("a node, an allowed machine, another one, and that at a pool's port get %q, error %v", out, err)
	}
}
