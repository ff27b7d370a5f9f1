package docker

import (
	"encoding/json"
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestServersAreReusedAndEnabledBeforeOthersAreDisabled(t *testing.T) {
	at := netip.MustParseAddrPort
	state := relayState{servers: map[string][]relayServer{"port80": {
		{"s1", at("10.0.0.1:1"), true}, {"s2", at("10.0.0.2:1"), false}, {"s3", at("10.0.0.3:1"), true},
	}}}
	got := state.commandsFor(routes{80: {at("10.0.0.3:1"), at("10.0.0.4:2"), at("[fd00::5]:3")}})
	want := []string{
		"set server port80/s2 addr 10.0.0.4 port 2", "enable server port80/s2",
		"add server port80/s4 [fd00::5]:3", "enable server port80/s4", "disable server port80/s1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestOnlyOpenSocketsCountAsConnections(t *testing.T) {
	got := connectionsByPeer(`
  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 020012C6:A000 0B00000A:8000 01 00000000:00000000 02:00001234 00000000    99        0 11 2
   1: 020012C6:A001 0B00000A:8000 06 00000000:00000000 03:00001234 00000000     0        0 0 2
   0: 000000FD000000000000000001000000:A002 000000FD000000000000000005000000:0050 08 0:0 00:0 0 99 0 12 1
`)
	if got[netip.MustParseAddrPort("10.0.0.11:32768")] != 1 || got[netip.MustParseAddrPort("[fd00::5]:80")] != 1 {
		t.Errorf("connections %v", got)
	}
}

func TestNoTextOfACallerReachesARelay(t *testing.T) {
	zoned := netip.AddrPortFrom(netip.MustParseAddr("fe80::1").WithZone("x\n  server more"), 1)
	valid := netip.MustParseAddrPort("10.0.0.1:1")
	for _, name := range []providers.ServiceName{
		named(""), named("db\n"), named("../db"), named("a:b"),
		named("db", providers.NameTarget{Port: 80}),
		named("db", providers.NameTarget{Port: 80, Address: zoned}),
		named("db", providers.NameTarget{Port: 65536, Address: valid}),
	} {
		err := new(Provider).SetNames(t.Context(), fence(1), testHost, "shop", []providers.ServiceName{name})
		contracttest.WantError(t, err, providers.InvalidConfiguration, "service name")
	}
}

func TestRelaysHaveDistinctNamesThatAreLabelsOfDNS(t *testing.T) {
	seen := map[string]bool{}
	long := strings.Repeat("a", 252)
	for _, name := range []string{"db", "db.example", long + "b", long + "c", shortHash("db.example")} {
		got := scope{"test", "shop"}.relayName(name)
		if seen[got] || len(got) > maxLabelLength || strings.Contains(got, ".") {
			t.Errorf("%s has the relay %s", name, got)
		}
		seen[got] = true
	}
}

func TestSubnetsAvoidTheNetworksOfTheEngine(t *testing.T) {
	pool := netip.MustParsePrefix("10.213.0.0/22")
	taken := []netip.Prefix{netip.MustParsePrefix("10.213.0.0/23"), netip.MustParsePrefix("10.213.3.7/32"), {}}
	for _, key := range []string{"a", "b", "c", "d"} {
		if got, _ := freeSubnet(pool, key, taken); got.String() != "10.213.2.0/24" {
			t.Errorf("%s gets %s", key, got)
		}
	}
	if got, found := freeSubnet(pool, "a", []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}); found {
		t.Errorf("found %s", got)
	}
}

func TestTheSettingsOfNamesAreCheckedAndChangeNoDigestByDefault(t *testing.T) {
	s := &Settings{}
	s.SetDefaults()
	const released = `{"hosts":null,"network":"bridge","pull":"missing","concurrency":8,"host-lost-after":`
	if got := string(orPanic(json.Marshal(s))); !strings.HasPrefix(got, released) {
		t.Errorf("settings %s", got)
	}
	s.RelayImage = "https://example.com/haproxy"
	for _, subnet := range []string{"10.1.0.0", "10.1.0.0/25", "10.1.0.1/16", "fd00::/16", "127.0.0.0/8", "0.0.0.0/0"} {
		s.ServiceSubnet = subnet
		got := errors.Join(s.Validate(1)...).Error()
		if !strings.Contains(got, "service-subnet: ") || !strings.Contains(got, "relay-image: ") {
			t.Errorf("%s: %s", subnet, got)
		}
	}
}

func TestARelayHasNoTimeoutForIdleConnections(t *testing.T) {
	if found := regexp.MustCompile(`timeout (client|server|tunnel) .*`).FindString(relayPreamble); found != "" {
		t.Errorf("%q would close the idle connections of a database's pool", found)
	}
}
