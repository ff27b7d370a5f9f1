// Package mail delivers notices to a mail server, as messages in plain text.
//
// It trusts no server. Beyond loopback it sends nothing without TLS and a verified certificate. It reads a bounded part
// of the replies, quotes none before the other side has proved to be a mail server, and never returns the password.
package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/asctl/as/internal/providers"
)

const (
	// greetingTimeout is shorter than an attempt, so that a test soon reports a port that waits for TLS.
	greetingTimeout = 12 * time.Second
	quitTimeout     = time.Second
	maxReplies      = 1 << 20 // bytes that one attempt reads
)

// Client makes attempts to deliver notices, each on a connection of its own. It is safe for concurrent use.
type Client struct {
	// Dial connects to host:port, if that is allowed.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// Notify implements providers.Notifier for endpoints with Mail.
func (c Client) Notify(ctx context.Context, to providers.Endpoint, n providers.Notice) error {
	message, err := compose(to.Mail, n)
	if err != nil {
		return providers.Errorf(providers.InvalidConfiguration, "the message cannot be written: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, to.Timeout)
	defer cancel()
	host, port, _ := to.Mail.Address()
	conn, err := c.Dial(ctx, net.JoinHostPort(host, port))
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	s := &session{to: to, host: host, conn: limitedConn{conn, io.LimitReader(conn, maxReplies)}}
	err = s.deliver(message)
	if s.client != nil {
		_ = conn.SetDeadline(time.Now().Add(quitTimeout))
		_ = s.client.Quit() // the outcome is known
	}
	if providers.ClassOf(err) == providers.UnknownOutcome && err != nil && ctx.Err() != nil {
		return providers.Errorf(providers.UnknownOutcome, "no answer within %s", to.Timeout)
	}
	return err
}

type limitedConn struct {
	net.Conn
	reader io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// session is one conversation with a server.
type session struct {
	to     providers.Endpoint
	host   string
	conn   net.Conn
	client *smtp.Client // nil until the server has greeted
}

func (s *session) deliver(m *message) error {
	if err := s.greet(); err != nil {
		return err
	}
	if err := s.secure(); err != nil {
		return err
	}
	if err := s.logIn(); err != nil {
		return err
	}
	return s.send(m)
}

func (s *session) greet() error {
	_, _, implicitTLS := s.to.Mail.Address()
	conn := s.conn
	if implicitTLS {
		conn = tls.Client(conn, s.tlsConfig())
	}
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout)) // a failure shows in the read
	client, err := smtp.NewClient(conn, s.host)
	if errors.Is(err, os.ErrDeadlineExceeded) && !implicitTLS {
		return providers.Errorf(providers.Unavailable,
			"the mail server sent no greeting within %s: if its port expects TLS, use smtps://", greetingTimeout)
	}
	if err != nil {
		return refusal("the connection", err, withoutText)
	}
	_ = conn.SetDeadline(time.Time{})
	s.client = client
	client.SkipSMTPUTF8(true) // messages are ASCII, and a relay would need the same of the next server
	hostname, _ := os.Hostname()
	name := helloName(hostname, conn.LocalAddr())
	return refusal("the greeting "+name, client.Hello(name), withoutText)
}

// helloName returns what the node calls itself. Many servers refuse a name that is not fully qualified, and accept an
// address in its place (RFC 5321, section 4.1.4).
func helloName(hostname string, local net.Addr) string {
	tcp, isTCP := local.(*net.TCPAddr)
	isQualified := strings.Contains(hostname, ".") && !strings.HasPrefix(hostname, "localhost")
	switch {
	case isQualified, !isTCP:
		return hostname
	case tcp.IP.To4() == nil:
		return "[IPv6:" + tcp.IP.String() + "]"
	}
	return "[" + tcp.IP.String() + "]"
}

func (s *session) tlsConfig() *tls.Config {
	config := &tls.Config{ServerName: s.host, MinVersion: tls.VersionTLS12}
	if pem := s.to.Mail.CACert; pem != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(pem))
	}
	return config
}

// secure starts TLS unless the connection has it. The connected address decides about loopback, not the server's name.
func (s *session) secure() error {
	if _, isSecure := s.client.TLSConnectionState(); isSecure {
		return nil
	}
	tcp, isTCP := s.conn.RemoteAddr().(*net.TCPAddr)
	isOptional := isTCP && tcp.IP.IsLoopback() && s.to.Mail.CACert == ""
	isOffered, _ := s.client.Extension("STARTTLS")
	switch {
	case !isOffered && isOptional:
		return nil
	case !isOffered:
		return providers.Errorf(providers.InvalidConfiguration,
			"nothing was sent: the mail server does not offer STARTTLS; turn that on, or use its port for TLS with smtps://")
	}
	config := s.tlsConfig()
	config.InsecureSkipVerify = isOptional // a local relay often has a certificate that it has signed itself
	return refusal("STARTTLS", s.client.StartTLS(config), withoutText)
}

// logIn prefers the mechanisms that work with any store of passwords. secure has checked that they may be used.
func (s *session) logIn() error {
	user, password := s.to.Mail.User, s.to.Password
	if user == "" {
		return nil
	}
	_, list := s.client.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	var auth smtp.Auth
	switch {
	case slices.Contains(offered, "PLAIN"):
		auth = smtp.PlainAuth("", user, password, s.host, true)
	case slices.Contains(offered, "LOGIN"):
		auth = smtp.LoginAuth(user, password, s.host, true)
	case slices.Contains(offered, "CRAM-MD5"):
		auth = smtp.CRAMMD5Auth(user, password)
	default:
		return providers.Errorf(providers.InvalidConfiguration, "the mail server offers no login with PLAIN, LOGIN or CRAM-MD5: "+
			"use its port for submission, or clear mail.user and mail.password_secret")
	}
	err := s.client.Auth(auth)
	if isPermanent(err) {
		return providers.Errorf(providers.Unauthorized, "%w: check mail.user, and the password in secret %s",
			refusal("the login of "+user, err, withoutText), s.to.Mail.PasswordSecret)
	}
	return refusal("the login of "+user, err, withoutText)
}

// send goes on without a recipient that the server refuses permanently, so that a wrong address costs the others
// nothing. The notice then becomes a dead letter, which says why. After a temporary refusal nobody gets it yet: the next
// attempt cannot know who has it.
func (s *session) send(m *message) error {
	quote := maskedText(s.to.Password)
	if err := s.client.Mail(m.sender); err != nil {
		return refusal("the sender "+m.sender, err, quote)
	}
	var refused []error
	for _, recipient := range m.recipients {
		err := s.client.Rcpt(recipient)
		if isPermanent(err) {
			refused = append(refused, refusal("the recipient "+recipient, err, quote))
		} else if err != nil {
			return refusal("the recipient "+recipient, err, quote)
		}
	}
	if len(refused) == len(m.recipients) {
		return refused[0]
	}
	err := s.write(m.content)
	if isPermanent(err) { // a filter may refuse this text alone, and the next message must not wait for it
		return providers.Errorf(providers.Gone, "%w", refusal("the message", err, quote))
	}
	if err != nil {
		return refusal("the message", err, quote)
	}
	if len(refused) > 0 {
		return providers.Errorf(providers.Gone, "only %d of %d recipients got it: %w",
			len(m.recipients)-len(refused), len(m.recipients), refused[0])
	}
	return nil
}

func (s *session) write(content []byte) error {
	w, err := s.client.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(content); err != nil {
		return err
	}
	return w.Close()
}
