package resticttest

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Proxy is another port of a server, which counts requests and can refuse them.
type Proxy struct {
	// Location is the bucket as a repository of restic.
	Location string
	Requests atomic.Int64

	refusal   atomic.Pointer[func(*http.Request) int]
	server    *http.Server
	transport *http.Transport
}

// NewProxy starts a proxy in the server's network. The caller must close it.
func (s *Server) NewProxy() (*Proxy, error) {
	host, _, err := net.SplitHostPort(s.Address)
	if err != nil {
		return nil, err
	}
	listener, err := openIn(s.Network, func() (net.Listener, error) { return net.Listen("tcp", net.JoinHostPort(host, "0")) })
	if err != nil {
		return nil, err
	}
	p := &Proxy{Location: "s3:http://" + listener.Addr().String() + "/" + Bucket}
	p.transport = &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		return openIn(s.Network, func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, network, address) })
	}}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Address})
	forward.Transport = p.transport
	forward.ErrorLog = log.New(io.Discard, "", 0)
	p.Refuse(func(*http.Request) int { return 0 })
	handle := func(w http.ResponseWriter, r *http.Request) {
		p.Requests.Add(1)
		if status := (*p.refusal.Load())(r); status != 0 {
			w.WriteHeader(status)
			return
		}
		forward.ServeHTTP(w, r)
	}
	p.server = &http.Server{Handler: http.HandlerFunc(handle), ReadHeaderTimeout: time.Minute}
	go func() { _ = p.server.Serve(listener) }() // until Close
	return p, nil
}

// Refuse answers each request with the status that the function returns. With 0, the server gets the request.
func (p *Proxy) Refuse(status func(*http.Request) int) { p.refusal.Store(&status) }

// Close ends the proxy and its connections.
func (p *Proxy) Close() {
	_ = p.server.Close()
	p.transport.CloseIdleConnections()
}

// openIn opens a socket in the network namespace with that path, or in the caller's.
func openIn[T any](network string, open func() (T, error)) (socket T, err error) {
	if network == "" {
		return open()
	}
	namespace, err := os.Open(network)
	if err != nil {
		return socket, err
	}
	defer namespace.Close()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return socket, err
	}
	defer own.Close()
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		return socket, err
	}
	socket, err = open()
	// The thread cannot be discarded: that would kill the processes that it has started with Pdeathsig.
	if err := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); err != nil {
		panic(err)
	}
	return socket, err
}
