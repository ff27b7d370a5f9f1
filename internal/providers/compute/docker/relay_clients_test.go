package docker

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestOnlyOpenConnectionsToARelayCountAsItsClients(t *testing.T) {
	const table = `sl local_address rem_address st queues timer retrnsmt uid timeout inode
0: 0900000A:1538 00000000:0000 0A 0:0 0:0 0 99 0 11 the listener
1: 0900000A:1538 0200000A:9001 01 0:0 0:0 0 99 0 12
2: 0900000A:1538 0200000A:9002 01 0:0 0:0 0 99 0 13
3: 0900000A:1538 0300000A:9001 06 0:0 0:0 0 99 0 0 closed
4: 0900000A:9003 0400000A:1538 01 0:0 0:0 0 99 0 14 to a target
5: 6300007F:270F 00000000:0000 0A 0:0 0:0 0 99 0 15 the runtime API
6: 6300007F:270F 0100007F:9001 01 0:0 0:0 0 99 0 16
`
	got := fmt.Sprint(connectionsByClient(table, netip.MustParseAddr("10.0.0.9")))
	if got != "map[10.0.0.2:2 10.0.0.3:0]" {
		t.Error(got)
	}
}
