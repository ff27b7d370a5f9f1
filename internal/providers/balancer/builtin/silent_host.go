package builtin

import (
	"net"
	"sync"
	"time"
)

// leastLostPackets is the number of retransmissions or probes in a row after which a host counts as silent.
const leastLostPackets = 3

// frequentProbes make the kernel ask a host every second. It gives up as late as with Go's default.
var frequentProbes = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 150}

// awaitingConns are the connections to a target whose request has no response yet.
type awaitingConns struct {
	mu    sync.Mutex
	conns map[*net.TCPConn]struct{}
}

func (a *awaitingConns) add(conn *net.TCPConn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conns == nil {
		a.conns = map[*net.TCPConn]struct{}{}
	}
	a.conns[conn] = struct{}{}
}

func (a *awaitingConns) remove(conn *net.TCPConn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.conns, conn)
}

// closeSilent ends the requests to a host that has died, for which the kernel would wait up to 15 minutes. It is called
// for each check of an unhealthy target. The kernel of a host that lives acknowledges packets, however slow its program is.
func (a *awaitingConns) closeSilent() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for conn := range a.conns {
		info := tcpInfoOf(conn)
		if max(info.Retransmits, info.Probes) >= leastLostPackets {
			_ = conn.SetLinger(0) // the request must not arrive later
			go conn.Close()       // waits for the connection's reader
		} else {
			_ = conn.SetKeepAliveConfig(frequentProbes) // for a request that the host has acknowledged
		}
	}
}
