package docker

import (
	"net/netip"
	"slices"
	"testing"
)

func TestOtherAddressesAreThoseThatOtherHostsMaySee(t *testing.T) {
	const report = `1: lo    inet 127.0.0.1/8 scope host lo\       valid_lft forever preferred_lft forever
2: eth0    inet 10.0.0.11/24 brd 10.0.0.255 scope global eth0\       valid_lft forever preferred_lft forever
2: eth0    inet 10.0.0.99/24 scope global secondary eth0\       valid_lft forever preferred_lft forever
2: eth0    inet6 fe80::1/64 scope link \       valid_lft forever preferred_lft forever
3: br-lan    inet6 fd00::11/64 scope global \       valid_lft forever preferred_lft forever
4: tun0    inet 10.8.0.2 peer 10.8.0.1/32 scope global tun0\       valid_lft forever preferred_lft forever
5: docker0    inet 172.17.0.1/16 scope global docker0\       valid_lft forever preferred_lft forever
6: br-0123456789ab    inet 172.18.0.1/16 scope global br-0123456789ab\       valid_lft forever preferred_lft forever
7: as-0123456789ab    inet 10.213.7.1/24 scope global as-0123456789ab\       valid_lft forever preferred_lft forever
8: eth1    inet accept;
`
	got := otherAddresses(report, netip.MustParseAddr("10.0.0.11"))
	if want := []string{"10.0.0.99", "10.8.0.2", "fd00::11"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
