package setup_test

import (
	"encoding/json"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// mailServer is aiosmtpd with STARTTLS and a password. It writes each message to a maildir.
const mailServer = `
import ssl, threading
from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Mailbox
from aiosmtpd.smtp import AuthResult

tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain("/srv/server.pem", "/srv/server-key.pem")

def check(server, session, envelope, mechanism, login):
    return AuthResult(success=(login.login, login.password) == (b"alerts", b"swordfish"), handled=False)

Controller(Mailbox("/srv/mail"), hostname="10.0.0.1", port=587, ready_timeout=60, tls_context=tls,
           require_starttls=True, authenticator=check, auth_required=True).start()
threading.Event().wait()
`

// inbox returns the messages that a receiver has got.
type inbox func() []string

// TestADeadHostIsToldOnce leaves the message of the host's return to TestADeadHostSendsOneMessageAndItsReturnAnother,
// which runs in virtual time.
func TestADeadHostIsToldOnce(t *testing.T) {
	tier.Soak(t, "lost-hosts")
	contracttest.NeedProgram(t, "aiosmtpd", "python3-aiosmtpd")
	s := newSite(t, 1, 2, 3)
	inboxes := map[string]inbox{"chat": s.startChat(), "mail": s.startMailServer()}
	s.you(s.up())
	s.deployShop()
	s.you("asctl group set-desired shop 3 --wait")
	s.awaitHealthy()
	s.you(`printf swordfish | asctl secret set smtp
		asctl notification-target create team --url http://10.0.0.1:8099/hook --format slack --findings error
		asctl notification-target create mail --url smtp://alerts@mail.example.com:587 --to ops@example.com \
			--password-secret smtp --findings warning`)
	s.you("asctl doctor -A")

	_, followers := s.roles()
	victim := slices.Index(s.nodes, followers[0])
	host := "containers/" + followers[0].Name
	powerOn, err := s.CutPower(victim + 1)
	s.must(err)
	cut := time.Now()
	s.awaitMessages(inboxes, 1, cut.Add(3*time.Minute),
		`\[main\] ERROR: Host `+host, `(?s)HOST_UNREACHABLE.*shop.*NODE_UNREACHABLE`)
	s.Logf("both had their message %s after the power was cut", time.Since(cut).Round(time.Second))

	leader, _ := s.roles()
	s.on(leader, "systemctl kill -s KILL asserver") // systemd starts it again
	time.Sleep(2 * time.Minute)                     // in which the next leader could repeat it
	_, _ = s.terminal("asctl doctor -A", func(string) {})
	s.awaitMessages(inboxes, 1, time.Now())

	s.nodes[victim], err = powerOn(s.Context())
	s.must(err)
	s.awaitHealthy()
}

// awaitMessages waits until each inbox has exactly so many messages. The last one must match the patterns.
func (s *site) awaitMessages(inboxes map[string]inbox, count int, deadline time.Time, patterns ...string) {
	s.Helper()
	for name, read := range inboxes {
		for len(read()) < count && time.Now().Before(deadline) {
			time.Sleep(time.Second)
		}
		messages := read()
		if len(messages) != count {
			s.Fatalf("%s has %d messages, want %d:\n%s", name, len(messages), count, strings.Join(messages, "\n---\n"))
		}
		if len(patterns) > 0 {
			s.Logf("%s:\n%s", name, messages[count-1])
			s.match(messages[count-1], patterns...)
		}
	}
}

// startChat serves a webhook that takes Slack's format, in the rig's network.
func (s *site) startChat() inbox {
	var listener net.Listener
	s.must(s.Services.InNetwork(func() (err error) {
		listener, err = net.Listen("tcp", "10.0.0.1:8099")
		return err
	}))
	var mu sync.Mutex
	var texts []string
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var message struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil || message.Text == "" {
			http.Error(w, "invalid_payload", http.StatusBadRequest)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		texts = append(texts, message.Text)
	})}
	go server.Serve(listener)
	s.Cleanup(func() { server.Close() })
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(texts)
	}
}

func (s *site) startMailServer() inbox {
	s.must(s.Resolve(s.Context(), "mail.example.com", s.Services))
	s.on(s.Services, `printf %s "$1" >/srv/mail.py; systemd-run -u mail /usr/bin/python3 /srv/mail.py`, mailServer)
	s.must(rig.Retry(s.Context(), func() error {
		conn, err := s.Services.Dial(s.Context(), "10.0.0.1:587")
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return func() (texts []string) {
		files, err := filepath.Glob(s.Services.Path("/srv/mail/new/*")) // their names start with the time
		s.must(err)
		for _, file := range files {
			texts = append(texts, s.readMail(file))
		}
		return texts
	}
}

// readMail returns the subject and the body of a mail.
func (s *site) readMail(file string) string {
	f, err := os.Open(file)
	s.must(err)
	defer f.Close()
	message, err := mail.ReadMessage(f)
	s.must(err)
	body, err := io.ReadAll(quotedprintable.NewReader(message.Body))
	s.must(err)
	return message.Header.Get("Subject") + "\n" + string(body)
}
