package builtin

import (
	"io"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// silence makes the kernel drop all packets for the connection, as if its host had lost power.
func silence(t *testing.T, c *rawConn) {
	t.Helper()
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
	})
	if err != nil {
		t.Skipf("NOT TESTED: this kernel allows no socket filter: %v", err)
	}
}

func TestRequestToAHostThatDiesEnds(t *testing.T) {
	t.Parallel()
	for _, moment := range []string{"before the request", "after the request", "never"} {
		t.Run(moment, func(t *testing.T) {
			t.Parallel()
			s := serve(t, PoolConfig{IdleTimeout: time.Minute, HealthCheck: HealthCheck{Interval: 200 * time.Millisecond}})
			target := listenRaw(t)
			s.SetTargets(web, 1, []providers.Target{target.Target})
			client := dialRaw(t, s.Addr(web))
			client.send(request("GET /first"))
			server := target.accept(t)
			_, _ = io.WriteString(server, response("200 OK", length(5))+"first")
			client.readUntil(t, "first")
			if moment == "before the request" {
				silence(t, server)
			}
			client.send(request("POST /second", length(0)))
			if moment != "before the request" {
				server.readUntil(t, "second")
			}
			if moment == "after the request" {
				silence(t, server)
			}
			_ = target.Close() // its checks fail
			want := "502 Bad Gateway"
			if moment == "never" {
				<-time.After((leastLostPackets + 1) * frequentProbes.Interval)
				want = "201 Created"
				_, _ = io.WriteString(server, response(want, length(0)))
			}
			client.readUntil(t, want)
		})
	}
}
