// Package probe checks over HTTP or TCP whether an address is healthy. The scheduler
// checks instances with it, and the built-in balancer its targets. The other side may
// be broken or hostile: what a check reads and keeps of a response is bounded.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/autoscaling/text"
)

// The most that a check reads of a response, and that its error quotes of the status
// line, in bytes.
const (
	maxHeaderBytes = 256 << 10
	maxBodyBytes   = 4 << 10
	maxStatusBytes = 100
)

// client makes a new connection for each check: a kept one would not notice that the
// listener is gone. It follows no redirects.
var client = &http.Client{
	Transport: &http.Transport{
		DisableKeepAlives:      true,
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxHeaderBytes,
	},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// Check returns nil if address, a host:port, responds to a GET of the path with a 2xx
// status or, if the path is empty, accepts a connection. It returns ErrRedirected for a
// 3xx status, which is healthy too. A check that takes longer than timeout fails.
func Check(ctx context.Context, address string, r Request, timeout time.Duration) error {
	return within(ctx, address, timeout, func(ctx context.Context) error {
		if r.Path == "" {
			return connect(ctx, address)
		}
		return r.send(ctx, address)
	})
}

// Responds returns nil if the HTTP server at address reacts to a request in any way, even
// by closing the connection. The request is OPTIONS *, which concerns no resource.
func Responds(ctx context.Context, address string, timeout time.Duration) error {
	return reacts(ctx, address, timeout, func(conn *net.TCPConn) {
		fmt.Fprintf(conn, "OPTIONS * HTTP/1.1\r\nHost: %s\r\nUser-Agent: %s\r\nConnection: close\r\n\r\n", address, userAgent)
	})
}

// Closes returns nil once the server at address reacts to a connection without data whose sending side is closed.
func Closes(ctx context.Context, address string, timeout time.Duration) error {
	return reacts(ctx, address, timeout, func(conn *net.TCPConn) {
		_ = conn.CloseWrite() // the read reports a broken connection
	})
}

// reacts connects, calls send, and returns nil when the server writes, closes or resets.
func reacts(ctx context.Context, address string, timeout time.Duration, send func(*net.TCPConn)) error {
	return within(ctx, address, timeout, func(ctx context.Context) error {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		defer conn.Close()
		stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
		defer stop()
		send(conn.(*net.TCPConn))
		if _, err := conn.Read(make([]byte, maxBodyBytes)); errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		return nil
	})
}

// ErrTimeout is in the error of a check that took longer than its timeout.
var ErrTimeout = errors.New(phrase.NoAnswer)

const userAgent = "as-health-check"

func within(ctx context.Context, address string, timeout time.Duration, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("%w within %s", ErrTimeout, timeout))
	defer cancel()
	err := check(ctx)
	if err != nil && !errors.Is(err, ErrRedirected) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return withoutOwnPort(err, address)
}

// withoutOwnPort returns an error of the network without the port that this side used.
// So equal failures have equal messages.
func withoutOwnPort(err error, address string) error {
	if network, ok := errors.AsType[*net.OpError](err); ok {
		return fmt.Errorf("%s: %w", address, network.Err)
	}
	return err
}

func connect(ctx context.Context, address string) error {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

func get(ctx context.Context, address, host, path string, scheme Scheme) (answer, error) {
	return fetch(ctx, address, host, path, scheme, maxBodyBytes)
}

// fetch makes a request, and reads at most limit bytes of the body.
func fetch(ctx context.Context, address, host, path string, scheme Scheme, limit int64) (answer, error) {
	header := http.Header{"User-Agent": {userAgent}}
	if scheme != Direct {
		header.Set("X-Forwarded-Proto", string(scheme))
		header.Set("X-Forwarded-Host", cmp.Or(host, address))
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
			own, _, _ := net.SplitHostPort(c.Conn.LocalAddr().String())
			header.Set("X-Forwarded-For", own)
		}})
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return answer{}, err
	}
	request.Host, request.Header = host, header
	response, err := client.Do(request)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, io.LimitReader(response.Body, limit))
	return answer{response.StatusCode, response.Status, response.Header.Get("Location"), err}, nil
}

// ErrRedirected is the result of a check that passes with a redirect, which says little about the program.
var ErrRedirected = errors.New("redirected")

// Scheme is what a proxy tells the program about its clients.
type Scheme string

// The schemes of a Request.
const (
	Direct  Scheme = "" // no proxy adds headers
	HTTP    Scheme = "http"
	HTTPS   Scheme = "https"
	Unknown Scheme = "unknown" // HTTP, or HTTPS if the program redirects to that
)

// Request describes a check.
type Request struct {
	Path   string // "": only connect
	Host   string // of clients' requests; "": the address
	Scheme Scheme
	// DirectHost is the Host of the second request, without forwarding headers, which follows a 4xx status. Programs may
	// hide their health path from clients.
	DirectHost string
}

func (r Request) send(ctx context.Context, address string) error {
	scheme := r.Scheme
	if scheme == Unknown {
		scheme = HTTP
	}
	got, err := get(ctx, address, r.Host, r.Path, scheme)
	if r.Scheme == Unknown && got.redirects() && strings.HasPrefix(got.location, "https://") {
		got, err = get(ctx, address, r.Host, r.Path, HTTPS)
	}
	if r.Scheme != Direct && got.code/100 == 4 {
		got, err = get(ctx, address, r.DirectHost, r.Path, Direct)
	} else if r.Host != r.DirectHost && got.code/100 == 5 { // the path may be one of the default virtual host
		if direct, _ := get(ctx, address, r.DirectHost, r.Path, Direct); direct.code/100 == 2 {
			return nil
		}
	}
	switch {
	case err != nil:
		return err
	case got.redirects():
		return ErrRedirected
	case got.code < http.StatusOK || got.code >= http.StatusBadRequest:
		return fmt.Errorf(phrase.Answered+"%s", r.Path, text.Short(got.status, maxStatusBytes))
	}
	return nil
}

// answer is what a check keeps of a response.
type answer struct {
	code             int
	status, location string
	bodyErr          error // for a health check, only the status decides
}

func (a answer) redirects() bool { return a.code/100 == 3 }
