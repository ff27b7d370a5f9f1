package probe

import (
	"net"
	"testing"
	"time"
)

func TestAcceptsTellsAProgramFromAnEmptyProxy(t *testing.T) {
	// accepts returns the result of a try of a listener that treats each connection so.
	accepts := func(serve func(net.Conn)) error {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		go func() {
			if conn, err := listener.Accept(); err == nil {
				serve(conn)
				_ = conn.Close()
			}
		}()
		return Accepts(t.Context(), listener.Addr().String(), time.Minute)
	}
	if err := accepts(func(conn net.Conn) { _, _ = conn.Read(make([]byte, 1)) }); err != nil {
		t.Errorf("a server that waits for its client: %v", err)
	}
	if err := accepts(func(conn net.Conn) { _, _ = conn.Write([]byte("hello")) }); err != nil {
		t.Errorf("a server that greets: %v", err)
	}
	for range 50 { // a busy machine may close too late
		if accepts(func(net.Conn) {}) != nil {
			return
		}
	}
	t.Error("a connection that is closed without data counts")
}
