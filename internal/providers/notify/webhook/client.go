package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	maxAnswer = 64 << 10 // bytes read of a body, and of headers
	// drainTime is how long the rest of a response is read so that its connection can be used again. The connection of
	// a slower body is closed.
	drainTime = 250 * time.Millisecond
	// maxRetryAfter bounds the wait that a receiver may ask for.
	maxRetryAfter = time.Hour

	dialTimeout    = 10 * time.Second // the time-out of an attempt may be shorter
	idleTimeout    = 30 * time.Second
	maxIdle        = 64
	maxIdlePerHost = 8
)

// Config configures a Client.
type Config struct {
	RootCAs *x509.CertPool // that receivers' certificates must come from; nil: the system's
	Reach   Reach          // where attempts may go
}

// Client makes attempts to deliver notices. It is safe for concurrent use.
type Client struct {
	// transport makes requests without an http.Client, which would follow redirects and quote the URLs of those that it
	// cannot follow.
	transport *http.Transport
}

// New returns a client with connections of its own.
func New(c Config) *Client {
	transport := &http.Transport{
		Proxy:                  nil, // the proxy of the environment is for other programs
		DialContext:            c.Reach.dialer().DialContext,
		TLSClientConfig:        &tls.Config{RootCAs: c.RootCAs, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    dialTimeout,
		ForceAttemptHTTP2:      true,
		DisableCompression:     true, // bodies are not read
		MaxResponseHeaderBytes: maxAnswer,
		MaxIdleConns:           maxIdle,
		MaxIdleConnsPerHost:    maxIdlePerHost,
		IdleConnTimeout:        idleTimeout,
	}
	return &Client{transport: transport}
}

// Close closes idle connections.
func (c *Client) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Notify implements providers.Notifier. If the receiver refuses a long message for people, it sends a shorter one.
func (c *Client) Notify(ctx context.Context, to providers.Endpoint, n providers.Notice) error {
	ctx, cancel := context.WithTimeout(ctx, to.Timeout)
	defer cancel()
	var answer *http.Response
	var refusedLength int64
	for _, limit := range messageLimits {
		req, err := newRequest(ctx, to, n, limit)
		if err != nil {
			return providers.Errorf(providers.InvalidConfiguration, "%w", err)
		}
		if answer != nil && req.ContentLength >= refusedLength {
			continue
		}
		answer, err = c.send(req, to)
		if err != nil {
			return err
		}
		if !refusesBody(answer) {
			break
		}
		refusedLength = req.ContentLength
	}
	if refused := judgeURL(answer, to); refused != nil {
		return refused
	}
	return judge(answer)
}

// send makes one request, and returns the response with its body closed.
func (c *Client) send(req *http.Request, to providers.Endpoint) (*http.Response, error) {
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	req.Header.Set("User-Agent", "asserver")
	answer, err := c.transport.RoundTrip(req.WithContext(ctx))
	if err != nil && to.Hidden {
		return nil, withoutHost(unanswered(err, to.Timeout), err)
	}
	if err != nil {
		return nil, unanswered(err, to.Timeout)
	}
	drain(answer.Body, cancel)
	return answer, nil
}

func newRequest(ctx context.Context, to providers.Endpoint, n providers.Notice, limit int) (*http.Request, error) {
	invalid := errors.New("the target's URL is invalid") // the error of NewRequest would quote it
	if to.Heartbeat {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, to.URL, nil)
		if err != nil {
			return nil, invalid
		}
		return req, nil
	}
	body, mediaType, err := render(to.Format, n, limit)
	if err != nil {
		return nil, fmt.Errorf("the event cannot be written as JSON: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.URL, bytes.NewReader(body))
	if err != nil {
		return nil, invalid
	}
	req.Header.Set("Content-Type", mediaType)
	return req, sign(req.Header, to.Secrets, n.ID, time.Now(), body)
}

// Dial connects to an address that a webhook may reach, for other protocols.
func (c *Client) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := c.transport.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, unanswered(err, dialTimeout)
	}
	return conn, nil
}

// drain reads a bounded part of the rest of a response and closes it. cancel ends a read that blocks.
func drain(body io.ReadCloser, cancel func()) {
	timer := time.AfterFunc(drainTime, cancel)
	_, _ = io.CopyN(io.Discard, body, maxAnswer) // an error costs the connection only
	timer.Stop()
	_ = body.Close() // closes the connection if the body is not at its end
}

// unanswered returns the reason why there is no response, without the URL and without any received text.
func unanswered(err error, timeout time.Duration) error {
	if refused, ok := errors.AsType[*notAllowed](err); ok {
		return &providers.Error{Class: providers.InvalidConfiguration, Message: refused.Error(), Err: refused}
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return &providers.Error{Class: providers.UnknownOutcome, Message: "no answer within " + timeout.String(), Err: err}
	}
	message := "what came is not an HTTP answer, or has too much before its body"
	if ofConnection(err) {
		message = "no answer: " + err.Error()
	}
	return &providers.Error{Class: providers.UnknownOutcome, Message: message, Err: err}
}

// ofConnection reports whether an error is about the connection or its certificates. Other errors quote received text.
func ofConnection(err error) bool {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, http.ErrSchemeMismatch) {
		return true
	}
	_, network := errors.AsType[*net.OpError](err)
	_, certificate := errors.AsType[*tls.CertificateVerificationError](err)
	timeout, ok := errors.AsType[net.Error](err)
	return network || certificate || ok && timeout.Timeout()
}
