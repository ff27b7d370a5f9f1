package seed

import (
	"fmt"
	"net/netip"
	"strings"
)

// MAC returns the hardware address of an instance's machine: a locally administered one, with the end of its id.
func MAC(instance string) string {
	digits := instance[max(0, len(instance)-10):]
	mac := "a2"
	for n := 0; n+2 <= len(digits); n += 2 {
		mac += ":" + digits[n:n+2]
	}
	return mac
}

// NetworkConfig gives the interface with the instance's MAC a static address. The gateway has the length of the network.
func NetworkConfig(instance, address string, gateway netip.Prefix, dns []string) string {
	return fmt.Sprintf(`version: 1
config:
  - type: physical
    name: eth0
    mac_address: "%s"
    subnets:
      - type: static
        address: %s/%d
        gateway: %s
        dns_nameservers: [%s]
`, MAC(instance), address, gateway.Bits(), gateway.Addr(), strings.Join(dns, ", "))
}
