package dialects

import (
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/asctl/as/test/cluster/nodes"
)

// proxy is the one endpoint that clients know. It passes each TCP connection to the first node that accepts it, so TLS
// is between the client and the node.
type proxy struct {
	address  string // host:port
	endpoint string // https://host:port
	trap     atomic.Pointer[trap]
}

// trap kills a node instead of passing on the first bytes for a client after a write has committed.
type trap struct {
	committed func() bool
	victim    *nodes.Node
}

func startProxy(w *world) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	w.must(err)
	p := &proxy{address: listener.Addr().String(), endpoint: "https://" + listener.Addr().String()}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { p.serve(w, client) })
		}
	})
	w.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	return p
}

func (p *proxy) serve(w *world, client net.Conn) {
	defer client.Close()
	for _, n := range w.Nodes {
		node, err := net.Dial("tcp", n.HTTP)
		if err != nil {
			continue
		}
		ended := make(chan struct{}, 2)
		go func() { io.Copy(node, client); ended <- struct{}{} }()
		go func() { io.Copy(trappedWriter{p, client}, node); ended <- struct{}{} }()
		select {
		case <-ended:
		case <-w.Context().Done():
		}
		node.Close()
		return
	}
}

type trappedWriter struct {
	*proxy
	client io.Writer
}

func (t trappedWriter) Write(b []byte) (int, error) {
	if trap := t.trap.Load(); trap != nil && trap.committed() && t.trap.CompareAndSwap(trap, nil) {
		trap.victim.Kill()
		return 0, net.ErrClosed
	}
	return t.client.Write(b)
}

// killLeaderDuring runs a call of a client. Once committed reports that its write has taken effect, the leader is killed
// and the response is lost, so that the client has to retry. The killed node is then started again.
func (w *world) killLeaderDuring(committed func() bool, call func()) {
	w.Helper()
	w.trap.Store(&trap{committed: committed, victim: w.leader()})
	call()
	if w.trap.Swap(nil) != nil {
		w.Fatal("the call returned, but its write was not seen")
	}
	w.restart()
}
