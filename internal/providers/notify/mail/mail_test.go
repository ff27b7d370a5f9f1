package mail

import (
	"context"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	netmail "net/mail"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/webhook"
	"github.com/asctl/as/test/tier"
)

var notice = providers.Notice{
	ID: "msg_7", Time: time.Date(2027, 1, 15, 8, 0, 0, 0, time.UTC), Title: "[main] ERROR: host h1 is silent", Text: "what: it is silent\n",
}

const ops = "ops@example.com"

func wantError(t *testing.T, err error, class providers.Class, part string) {
	t.Helper()
	if err == nil || providers.ClassOf(err) != class || !strings.Contains(err.Error(), part) {
		t.Errorf("got %v (%s), want %s with %q", err, providers.ClassOf(err), class, part)
	}
}

func TestMailArrivesWithEachKindOfTLSAndLogin(t *testing.T) {
	tier.Real(t)
	for _, c := range []struct{ mode, scheme, mechanism string }{
		{"starttls", "smtp", "PLAIN"}, {"starttls", "smtp", "LOGIN"}, {"tls", "smtps", "PLAIN"},
	} {
		t.Run(c.mode+" "+c.mechanism, func(t *testing.T) {
			s := startServer(t, c.mode, c.mechanism)
			to := s.endpoint(c.scheme, ops, "Zoë <zoe@example.com>")
			must(t, distant.Notify(t.Context(), to, notice))
			got := s.next(t)
			if !got.TLS || !got.LoggedIn || got.From != "as@example.com" || !slices.Equal(got.To, []string{ops, "zoe@example.com"}) {
				t.Errorf("%+v", got)
			}

			to.Password = "wrong-password"
			wantError(t, distant.Notify(t.Context(), to, notice), providers.Unauthorized,
				"refused the login of alerts (535): check mail.user, and the password in secret smtp")
			to.Mail.User = ""
			wantError(t, distant.Notify(t.Context(), to, notice), providers.Unauthorized, "without a login (530")
			to.Mail.CACert = ""
			wantError(t, distant.Notify(t.Context(), to, notice), providers.InvalidConfiguration, "set mail.ca_cert")
		})
	}
}

func TestPort465MeansTLS(t *testing.T) {
	tier.Real(t)
	s := startServer(t, "tls", "LOGIN")
	to := s.endpoint("smtp", ops)
	to.Mail.Server = "smtp://127.0.0.1:465"
	redirected := Client{Dial: func(ctx context.Context, _ string) (net.Conn, error) { return dial(ctx, s.address) }}
	must(t, redirected.Notify(t.Context(), to, notice))
	if !s.next(t).TLS {
		t.Error("it came without TLS")
	}
}

func TestOnlyLoopbackNeedsNoTLS(t *testing.T) {
	tier.Real(t)
	plain := startServer(t, "plain")
	wantError(t, distant.Notify(t.Context(), plain.anonymous(ops), notice), providers.InvalidConfiguration, "does not offer STARTTLS")
	wantError(t, local.Notify(t.Context(), plain.endpoint("smtps", ops), notice), providers.InvalidConfiguration, "does not speak TLS")
	withLogin := plain.anonymous(ops)
	withLogin.Mail.User = "alerts"
	wantError(t, local.Notify(t.Context(), withLogin, notice), providers.InvalidConfiguration, "offers no login")
	must(t, local.Notify(t.Context(), plain.anonymous(ops), notice))

	selfSigned := startServer(t, "starttls")
	must(t, local.Notify(t.Context(), selfSigned.anonymous(ops), notice))
}

func TestARefusedRecipientCostsNoMessage(t *testing.T) {
	tier.Real(t)
	s := startServer(t, "plain")
	wantError(t, local.Notify(t.Context(), s.anonymous("unknown@example.com"), notice), providers.Failed, "550 5.1.1 no such user")

	greylisted := s.anonymous(ops, "grey@example.com")
	wantError(t, local.Notify(t.Context(), greylisted, notice), providers.Throttled, "for now (451 4.7.1 greylisted)")
	must(t, local.Notify(t.Context(), greylisted, notice))
	if got := s.next(t); len(got.To) != 2 {
		t.Errorf("the first message went to %v", got.To)
	}

	wantError(t, local.Notify(t.Context(), s.anonymous("unknown@example.com", ops), notice), providers.Gone, "only 1 of 2 recipients")
	if got := s.next(t); !slices.Equal(got.To, []string{ops}) {
		t.Errorf("the second message went to %v", got.To)
	}

	spam := notice
	spam.Text = "lottery"
	wantError(t, local.Notify(t.Context(), s.anonymous(ops), spam), providers.Gone, "refused the message (554 5.7.1 spam)")

	slow := s.anonymous("slow@example.com")
	slow.Timeout = 300 * time.Millisecond
	wantError(t, local.Notify(t.Context(), slow, notice), providers.UnknownOutcome, "no answer within 300ms")
}

func TestUsersTextAddsNoHeaderAndNoLink(t *testing.T) {
	tier.Real(t)
	s := startServer(t, "plain")
	n := notice
	n.Title = "größe\r\nBcc: x@example.net =?utf-8?q?=0A?= " + strings.Repeat("界", 400)
	n.Text = "see https://example.net/login\r\n.\r\nRCPT TO:<x@example.net>\n" + strings.Repeat("é", 3000)
	must(t, local.Notify(t.Context(), s.anonymous(ops), n))
	got := s.next(t)
	m, err := netmail.ReadMessage(strings.NewReader(got.Content))
	must(t, err)
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	must(t, err)
	if !strings.HasPrefix(subject, "größe Bcc: x@example.net = ?utf-8") || len(subject) > 260 || m.Header.Get("Bcc") != "" {
		t.Errorf("subject %q, headers %v", subject, m.Header)
	}
	date, err := m.Header.Date()
	if err != nil || !date.Equal(n.Time) || m.Header.Get("Message-ID") != "<msg_7@example.com>" {
		t.Errorf("headers %v: %v", m.Header, err)
	}
	body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
	must(t, err)
	text := string(body)
	if !strings.HasPrefix(text, "see https[:]//example[.]net/login") || strings.Count(text, "é") != 3000 || len(got.To) != 1 {
		t.Errorf("to %v: %.200q", got.To, text)
	}
}

func TestTheNodeGreetsWithAQualifiedNameOrItsAddress(t *testing.T) {
	for _, c := range []struct{ hostname, ip, want string }{
		{"n1.example.com", "10.0.0.1", "n1.example.com"},
		{"n1", "10.0.0.1", "[10.0.0.1]"},
		{"localhost.localdomain", "fd00::1", "[IPv6:fd00::1]"},
	} {
		if got := helloName(c.hostname, &net.TCPAddr{IP: net.ParseIP(c.ip)}); got != c.want {
			t.Errorf("%s: %s, want %s", c.hostname, got, c.want)
		}
	}
}

func TestAnotherServiceIsNotQuoted(t *testing.T) {
	for _, banner := range []string{"SSH-2.0-private\r\n", "554 private\r\n", strings.Repeat("private ", maxReplies)} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer listener.Close()
		go func() {
			if conn, err := listener.Accept(); err == nil {
				io.WriteString(conn, banner)
				conn.Close()
			}
		}()
		err = local.Notify(t.Context(), (&server{address: listener.Addr().String()}).anonymous(ops), notice)
		if err == nil || strings.Contains(err.Error(), "private") {
			t.Errorf("%.20q: %.200v", banner, err)
		}
	}
}

func TestMailReachesOnlyWhatWebhooksReach(t *testing.T) {
	own := httptest.NewServer(http.NotFoundHandler())
	defer own.Close()
	address := own.Listener.Addr().String()
	to := providers.Endpoint{Timeout: time.Minute, Mail: &autoscaling.Mail{Server: "smtp://" + address, From: ops, To: []string{ops}}}
	for why, reach := range map[string]webhook.Reach{
		"a loopback address":          {},
		"a port of the server itself": {Loopback: true, Listeners: func() (_, _ []string) { return []string{address}, nil }},
	} {
		guarded := Client{Dial: webhook.New(webhook.Config{Reach: reach}).Dial}
		wantError(t, guarded.Notify(t.Context(), to, notice), providers.InvalidConfiguration, why)
	}
}
