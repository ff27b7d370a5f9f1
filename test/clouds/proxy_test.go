package clouds

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// proxy forwards HTTP requests to one server, with their own Host header.
type proxy struct {
	URL       string
	transport *http.Transport
	requests  atomic.Int64
	header    http.Header // is added to each request

	mu     sync.Mutex
	faults []*fault
}

// effect handles a request in place of the server. If it returns nil, the connection breaks.
type effect func(forward func() *response) *response

type response struct {
	status int
	header http.Header
	body   []byte
}

type fault struct {
	matches func(*http.Request) bool
	effect  effect
	answer  func(*http.Request) *response // in place of effect
	once    bool
	struck  atomic.Int64
}

// newProxy returns a proxy for http://HOST:PORT or unix://PATH.
func newProxy(t *testing.T, upstream string) *proxy {
	network, address, _ := strings.Cut(upstream, "://")
	if network == "http" {
		network = "tcp"
	}
	p := &proxy{transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}}
	p.URL = p.serve(t, httptest.NewUnstartedServer(p))
	return p
}

// listenUnix also serves on a socket, and returns its URL.
func (p *proxy) listenUnix(t *testing.T, path string) string {
	listener, err := net.Listen("unix", path)
	check(t, err)
	p.serve(t, &httptest.Server{Listener: listener, Config: &http.Server{Handler: p, ReadHeaderTimeout: timeout}})
	return "unix://" + path
}

func (p *proxy) serve(t *testing.T, s *httptest.Server) string {
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.requests.Add(1)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	out := r.Clone(context.WithoutCancel(r.Context()))
	out.RequestURI, out.URL.Scheme, out.URL.Host = "", "http", "upstream.invalid"
	out.Header.Del("Accept-Encoding")
	maps.Copy(out.Header, p.header)
	if len(body) > 0 {
		out.Body = io.NopCloser(bytes.NewReader(body))
	}
	r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	f := p.faultFor(r)
	var got *response
	if f.answer != nil {
		got = f.answer(r)
	} else {
		got = f.effect(func() *response { return p.forward(out) })
	}
	f.struck.Add(1)
	if got == nil {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), got.header)
	w.Header().Del("Content-Length")
	w.WriteHeader(got.status)
	_, _ = w.Write(got.body)
}

// bodyOf returns the body of a request that a fault is matched against.
func bodyOf(r *http.Request) string {
	reader, _ := r.GetBody()
	body, _ := io.ReadAll(reader)
	return string(body)
}

func (p *proxy) forward(r *http.Request) *response {
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	got, err := p.transport.RoundTrip(r.WithContext(ctx))
	if err != nil {
		return nil
	}
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	if err != nil {
		return nil
	}
	return &response{got.StatusCode, got.Header, body}
}

// faultFor returns the oldest fault that matches.
func (p *proxy) faultFor(r *http.Request) *fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	for n, f := range p.faults {
		if f.matches(r) {
			if f.once {
				p.faults = slices.Delete(p.faults, n, n+1)
			}
			return f
		}
	}
	return &fault{effect: delay(0)}
}

// once applies the effect to the next request that matches.
func (p *proxy) once(matches func(*http.Request) bool, e effect) *fault {
	return p.add(&fault{matches: matches, effect: e, once: true})
}

// always applies the effect until heal.
func (p *proxy) always(matches func(*http.Request) bool, e effect) *fault {
	return p.add(&fault{matches: matches, effect: e})
}

// answer responds in place of the server until heal.
func (p *proxy) answer(matches func(*http.Request) bool, answer func(*http.Request) *response) *fault {
	return p.add(&fault{matches: matches, answer: answer})
}

func (p *proxy) add(f *fault) *fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = append(p.faults, f)
	return f
}

func (p *proxy) heal(f *fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = slices.DeleteFunc(p.faults, func(other *fault) bool { return other == f })
}

func loseResponse(forward func() *response) *response {
	forward()
	return nil
}

func throttle(func() *response) *response {
	return &response{status: http.StatusTooManyRequests, header: http.Header{"Retry-After": {"1"}}}
}

func delay(d time.Duration) effect {
	return func(forward func() *response) *response {
		defer time.Sleep(d)
		return forward()
	}
}

// holdBack breaks the connection, and leaves the delivery of the request to the receiver.
func holdBack(late chan<- func() *response) effect {
	return func(forward func() *response) *response {
		late <- forward
		return nil
	}
}
