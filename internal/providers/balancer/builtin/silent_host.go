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

// connSet has some of the connections to a target.
type connSet struct {
	mu    sync.Mutex
	conns map[*net.TCPConn]struct{}
}

func (s *connSet) add(conn *net.TCPConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns == nil {
		s.conns = map[*net.TCPConn]struct{}{}
	}
	s.conns[conn] = struct{}{}
}

func (s *connSet) remove(conn *net.TCPConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, conn)
}

func (s *connSet) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn := range s.conns {
		go conn.Close() // waits for the connection's reader
	}
}

// closeSilent ends the requests to a host that has died, for which the kernel would wait up to 15 minutes. It is called
// for each check of an unhealthy target. The kernel of a host that lives acknowledges packets, however slow its program is.
func (s *connSet) closeSilent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn := range s.conns {
		info := tcpInfoOf(conn)
		if max(info.Retransmits, info.Probes) >= leastLostPackets {
			_ = conn.SetLinger(0) // the request must not arrive later
			go conn.Close()       // waits for the connection's reader
		} else {
			_ = conn.SetKeepAliveConfig(frequentProbes) // for a request that the host has acknowledged
		}
	}
}
