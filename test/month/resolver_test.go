package month

import (
	"net"
	"sync"
)

// startResolver starts the DNS server of all hosts, which knows no name. Without it, each call of a name that a
// namespace lacks would take until its timeout.
var startResolver = sync.OnceValue(func() error {
	conn, err := net.ListenPacket("udp", ownAddress+":53")
	if err == nil {
		go denyNames(conn)
	}
	return err
})

func denyNames(conn net.PacketConn) {
	const isResponse, recursionAvailable, noSuchName = 0x80, 0x80, 3
	message := make([]byte, 512)
	for { // ends with the process
		size, client, err := conn.ReadFrom(message)
		if err != nil {
			return
		}
		message[2] |= isResponse
		message[3] = recursionAvailable | noSuchName
		conn.WriteTo(message[:size], client)
	}
}
