package docker

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// With private ports, each host has an nftables table that keeps strangers from its published ports. The loader is the
// container that installs the table. The leader regularly runs a script in it, to learn two things. The first is the host's
// further addresses: its connections may come from any of them, so the other hosts' tables must admit them. The second is
// whether Docker's own firewall chains were flushed, after which no container with a published port starts.

// checkNetworkScript prints "flushed" if nftables has had Docker's chains since the loader started, and has lost them.
// An engine with legacy iptables never has them there. Then it prints the host's addresses.
const checkNetworkScript = `if chains=$(` + hostNft + ` list chains); then
	case $chains in
	*"chain DOCKER "* | *docker-bridges*) : >/dev/shm/had-chains ;;
	*) if [ -e /dev/shm/had-chains ]; then echo flushed; fi ;;
	esac
fi
ip -o address show`

// maxOtherAddresses bounds the addresses that one host adds to each table.
const maxOtherAddresses = 32

// containerBridge matches the interfaces that Docker and AS create. No packet leaves the host with their addresses.
var containerBridge = regexp.MustCompile(`^(docker0|(br-|` + bridgePrefix + `)[0-9a-f]{12})$`)

// CheckNetwork implements providers.PortCloser. It returns the host's addresses besides the one that AS has for it.
// A flush alone is no error: checkPublishing decides. That check also declares a broken host repaired, so with any other
// test here the host could alternate between broken and repaired.
func (p *Provider) CheckNetwork(ctx context.Context, host string) ([]string, error) {
	return call(p, host, func(e *engine) ([]string, error) {
		report, complaint, err := e.runInRelay(ctx, loaderOfTable, checkNetworkScript)
		if err != nil {
			return nil, err
		}
		listing, isFlushed := strings.CutPrefix(report, "flushed\n")
		if isFlushed {
			if err := e.checkPublishing(ctx); err != nil {
				return nil, err
			}
		}
		if listing == "" {
			return nil, fmt.Errorf("host %s: its loader lists no addresses%s", e.host, lastOutput(complaint))
		}
		return otherAddresses(listing, e.address), nil
	})
}

// otherAddresses returns the addresses in the output of "ip -o address" from which other hosts may see connections.
func otherAddresses(report string, known netip.Addr) (found []string) {
	for line := range strings.Lines(report) {
		fields := strings.Fields(line) // such as "2: eth0 inet 10.0.0.11/24 scope global"
		if len(fields) < 4 || containerBridge.MatchString(fields[1]) {
			continue
		}
		text, _, _ := strings.Cut(fields[3], "/")
		address, err := netip.ParseAddr(text)
		if err == nil && address.IsGlobalUnicast() && address != known && len(found) < maxOtherAddresses {
			found = append(found, address.String())
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
