package webhook

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// chat is a receiver that refuses a message of more than limit bytes with a status.
type chat struct {
	format        autoscaling.WebhookFormat
	limit, status int
}

var chats = []chat{
	{autoscaling.FormatSlack, 4000, http.StatusBadRequest},
	{autoscaling.FormatSlack, 2000, http.StatusBadRequest},
	{autoscaling.FormatSlack, 1000, http.StatusRequestEntityTooLarge},
	{autoscaling.FormatText, 2000, http.StatusRequestEntityTooLarge},
	{autoscaling.FormatText, 1024, http.StatusBadRequest},
}

// shown returns the one message that the chat accepts of a notice.
func (c chat) shown(t *testing.T, n providers.Notice) string {
	t.Helper()
	accepted := make(chan string, 10)
	to := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		message := struct{ Text string }{string(body)}
		if c.format == autoscaling.FormatSlack {
			json.Unmarshal(body, &message)
		}
		if len(message.Text) > c.limit {
			w.WriteHeader(c.status)
			return
		}
		accepted <- message.Text
	})
	to.Format = c.format
	to.Timeout = time.Minute
	if err := client(t).Notify(t.Context(), to, n); err != nil || len(accepted) != 1 {
		t.Fatalf("%v accepted %d messages: %v", c, len(accepted), err)
	}
	return <-accepted
}

func TestAnAlertListsOrCountsEachFinding(t *testing.T) {
	for _, c := range chats {
		for _, words := range []string{strings.Repeat("word ", 30), strings.Repeat("界", 200), strings.Repeat("&", 600)} {
			three := slices.Repeat([]autoscaling.AlertFinding{{
				Severity: autoscaling.AlertError, Kind: "LAUNCH_FAILS", Resource: "namespaces/default/groups/web",
				Problem: words, Cause: words, Next: words, Advice: words, Others: 1,
			}}, 3)
			alert := &autoscaling.Alert{Began: three, Lasting: three, Ended: three, Omitted: 5, HeldBack: 7, HeldUntil: 1}
			n := providers.Notice{ID: "msg_1", Title: alert.Subject(), Text: alert.Text(), Alert: alert}
			got := c.shown(t, n)
			listed := strings.Count(got, "LAUNCH_FAILS")
			count := fmt.Sprintf("Not listed here: %d findings.", 5+2*(9-listed))
			for _, want := range []string{"LAUNCH_FAILS", count, "7 findings, and any that follow"} {
				if !strings.Contains(got, want) {
					t.Errorf("%v lacks %q:\n%s", c, want, got)
				}
			}
			if alert.Text() != n.Text {
				t.Fatal("the stored alert has changed")
			}
		}
	}
}

func TestALongEventReachesEachChat(t *testing.T) {
	for _, c := range chats {
		for _, text := range []string{strings.Repeat("x", 9000), strings.Repeat(strings.Repeat("x", 299)+"\n", 30)} {
			got := c.shown(t, providers.Notice{ID: "msg_1", Title: strings.Repeat("&", 300), Text: text})
			if !strings.Contains(got, "Lines are left out") {
				t.Errorf("%v: %s", c, got)
			}
		}
	}
}

func TestARequestIsRepeatedOnlyIfAShorterOneMayHelp(t *testing.T) {
	for _, c := range []struct {
		format                  autoscaling.WebhookFormat
		lines, status, requests int
		class                   providers.Class
	}{
		{autoscaling.FormatSlack, 1000, http.StatusBadRequest, 3, providers.Gone},
		{autoscaling.FormatSlack, 300, http.StatusBadRequest, 2, providers.Gone},
		{autoscaling.FormatSlack, 1, http.StatusBadRequest, 1, providers.Gone},
		{autoscaling.FormatSlack, 1000, http.StatusGone, 1, providers.Gone},
		{autoscaling.FormatText, 1000, http.StatusTooManyRequests, 1, providers.Throttled},
		{"", 1000, http.StatusRequestEntityTooLarge, 1, providers.Failed},
	} {
		var requests atomic.Int32
		to := receiver(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(c.status)
		})
		to.Format = c.format
		to.Timeout = time.Minute
		n := notice
		n.Text = strings.Repeat("line\n", c.lines)
		err := client(t).Notify(t.Context(), to, n)
		if providers.ClassOf(err) != c.class || int(requests.Load()) != c.requests {
			t.Errorf("%+v: %d requests: %v", c, requests.Load(), err)
		}
	}
}
