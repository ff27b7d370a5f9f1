package docker

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
)

func nodeOf(authority string, named bool, hosts ...string) providers.Dependencies {
	access := providers.ClusterAccess{Authority: authority, HasInternalName: named}
	for _, host := range hosts {
		access.Nodes = append(access.Nodes, providers.NodeAddresses{GRPC: host + ":1", HTTP: host + ":2"})
	}
	return providers.Dependencies{
		ClusterAccess: func() providers.ClusterAccess { return access },
	}
}

func TestContainersGetAddressesThatTheyCanUse(t *testing.T) {
	for want, node := range map[string]providers.Dependencies{
		"[10.0.0.2 10.0.0.1] 10.0.0.2:1,10.0.0.1:1 https://as.internal:2": nodeOf("CA", true, "10.0.0.1", "10.0.0.2"),

		"[10.0.0.1] 10.0.0.1:1 https://10.0.0.1:2":   nodeOf("CA", false, "10.0.0.1"),
		"[fd00::1] [fd00::1]:1 http://as.internal:2": nodeOf("", true, "[fd00::1]"),
		"[] 192.0.2.1:1 https://192.0.2.1:2":         nodeOf("CA", true, "192.0.2.1"),
		"[] n.test:1 https://n.test:2":               nodeOf("CA", true, "127.0.0.1", "", "0.0.0.0", "n.test"),
	} {
		v := (&engine{added: true, address: netip.MustParseAddr("10.0.0.2"), node: node}).cluster()
		if got := fmt.Sprint(v.internal, " ", v.addr, " ", v.url); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestOwnVariablesWinOverThoseOfTheCluster(t *testing.T) {
	for own, want := range map[string]string{
		"AS_ADDRESS=x": "AS_URL=u AS_ADDR=a AS_DEFAULT_ADDR=a AS_CACERT=/.as/ca.pem",
		"AS_URL=x":     "AS_ADDR=a AS_DEFAULT_ADDR=a AS_CACERT=/.as/ca.pem",
		"AS_CACERT=":   "AS_URL=u AS_ADDR=a AS_DEFAULT_ADDR=a",
		"AS_ADDR=x":    "AS_URL=u",
		"AS_CONTEXT=x": "AS_URL=u",
		"AS_TOKEN=x":   "AS_URL=u",
	} {
		got := clusterView{addr: "a", url: "u", authority: "CA"}.variables([]string{own})
		if strings.Join(got, " ") != want {
			t.Errorf("with %s: %s, want %s", own, got, want)
		}
	}
}

func TestHostsFromTheSettingsChangeNoAsctlUnasked(t *testing.T) {
	v := (&engine{node: nodeOf("CA", false, "n")}).cluster()
	for own, want := range map[string]string{
		"PATH=/bin":             "AS_URL=https://n:2",
		"AS_CACERT=/proxy.pem":  "AS_URL=https://n:2",
		"AS_CACERT=/.as/ca.pem": "AS_URL=https://n:2 AS_ADDR=n:1 AS_DEFAULT_ADDR=n:1",
	} {
		if got := strings.Join(v.variables([]string{own}), " "); got != want {
			t.Errorf("with %s: %s, want %s", own, got, want)
		}
	}
}
