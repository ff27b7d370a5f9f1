package webhook

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// arrival returns what a receiver gets of a title and a text.
func arrival(t *testing.T, format autoscaling.WebhookFormat, title, text string) string {
	t.Helper()
	got := make(chan string, 1)
	to := receiver(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Content-Type") == "application/json" {
			var fields map[string]string
			if err := json.Unmarshal(body, &fields); err != nil || len(fields) != 1 {
				t.Errorf("%s: %v", body, err)
			}
			body = []byte(fields["text"])
		}
		got <- string(body)
	})
	to.Format = format
	to.Timeout = time.Minute // includes the rendering of long texts
	if err := client(t).Notify(t.Context(), to, providers.Notice{ID: "msg_1", Title: title, Text: text}); err != nil {
		t.Fatal(err)
	}
	return <-got
}

func TestFormatsForPeopleHaveTheTitleAndTheText(t *testing.T) {
	const text = "ERROR  group/web\n  do:   asctl configuration update web --image r.example/web@sha256:ab"
	for format, want := range map[autoscaling.WebhookFormat]string{
		autoscaling.FormatSlack: "[main] down\n```\n" + text + "\n```",
		autoscaling.FormatText:  "[main] down\n\n" + text + "\n",
	} {
		if got := arrival(t, format, "[main] down", text+"\n"); got != want {
			t.Errorf("%s: %q, want %q", format, got, want)
		}
	}
}

func TestUsersTextMentionsNobodyAndLinksNothing(t *testing.T) {
	const line = "``` <!channel> <@U1> @here x.@all @@everyone @\u200bchannel <https://evil.example|a> [a](//evil.example) www.evil.example evil.example/reset \x1b[2J\u202e"
	slack := arrival(t, autoscaling.FormatSlack, line+"\n@channel", line)
	for _, active := range []string{"<", ">", "@here", "@all", "@everyone", "@channel", "://", "](", "evil.example", "\x1b", "\u202e"} {
		if strings.Contains(slack, active) {
			t.Errorf("slack has %q: %q", active, slack)
		}
	}
	if strings.Count(slack, "```") != 2 {
		t.Errorf("the text ends its block: %q", slack)
	}
	plain := arrival(t, autoscaling.FormatText, line, line)
	for _, active := range []string{"@here", "://", "www.", "evil.example/", "\x1b"} {
		if strings.Contains(plain, active) {
			t.Errorf("text has %q: %q", active, plain)
		}
	}
}

func TestALongMessageIsCutToWhatReceiversTake(t *testing.T) {
	for _, format := range []autoscaling.WebhookFormat{autoscaling.FormatSlack, autoscaling.FormatText} {
		for _, text := range []string{strings.Repeat("界", 50_000), strings.Repeat("a & b\n", 10_000)} {
			got := arrival(t, format, strings.Repeat("&", 1000), text)
			if len(got) > maxMessage+1 || !utf8.ValidString(got) || !strings.Contains(got, "Lines are left out") {
				t.Errorf("%s: %d bytes that end with %q", format, len(got), got[len(got)-80:])
			}
		}
	}
}

func TestALongMessageKeepsItsLastLine(t *testing.T) {
	if got := arrival(t, autoscaling.FormatText, "title", strings.Repeat("line\n", 2000)+"3 are held back\n"); !strings.HasSuffix(got, ")\n3 are held back\n") {
		t.Error(got[len(got)-100:])
	}
}

func TestAMessageThatAChatRefusesIsNotSentAgain(t *testing.T) {
	to := receiver(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) })
	to.Format = autoscaling.FormatSlack
	if err := client(t).Notify(t.Context(), to, notice); providers.ClassOf(err) != providers.Gone {
		t.Error(err)
	}
}

func TestAHeartbeatIsABareGET(t *testing.T) {
	to := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || r.ContentLength != 0 {
			w.WriteHeader(http.StatusMethodNotAllowed)
		}
	})
	to.Heartbeat = true
	if err := client(t).Notify(t.Context(), to, providers.Notice{}); err != nil {
		t.Error(err)
	}
}

func TestErrorsNameNoPartOfAHiddenURL(t *testing.T) {
	untrusted := httptest.NewUnstartedServer(http.NotFoundHandler())
	untrusted.StartTLS()
	defer untrusted.Close()
	revoked := receiver(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	// The listener stays open, so that nobody else gets its port.
	hangsUp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hangsUp.Close()
	go func() {
		if conn, err := hangsUp.Accept(); err == nil {
			conn.Read(make([]byte, 1))
			conn.(*net.TCPConn).SetLinger(0)
			conn.Close()
		}
	}()
	for url, want := range map[string]string{
		revoked.URL:                    "403 Forbidden: the URL is wrong or was revoked",
		untrusted.URL + "/tell-nobody": "certificate",
		"http://" + hangsUp.Addr().String() + "/tell-nobody": "no answer",
	} {
		to := revoked
		to.URL = url
		to.Hidden = true
		to.Format = autoscaling.FormatSlack
		err := client(t).Notify(t.Context(), to, notice)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "tell-nobody") || strings.Contains(err.Error(), "127.0") {
			t.Errorf("%s: %v; want %q", url, err, want)
		}
	}
	unknown := &net.OpError{Op: "dial", Err: &net.DNSError{Name: "tell-nobody.example", Err: "no such host"}}
	if err := withoutHost(unanswered(unknown, 0), unknown); strings.Contains(err.Error(), "tell-nobody") {
		t.Error(err)
	}
}
