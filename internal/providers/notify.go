package providers

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Endpoint is where notices are sent.
type Endpoint struct {
	URL     string
	Secrets []string      // each signs every notice; "whsec_" and base64
	Timeout time.Duration // of one attempt
	Format  autoscaling.WebhookFormat
	// Heartbeat asks for a GET of URL in place of the notice.
	Heartbeat bool
	// Hidden is set if URL is from a secret. Errors then do not name its host either.
	Hidden bool

	Mail     *autoscaling.Mail // in place of URL
	Password string            // of Mail's user
}

// Notice is one event for one endpoint.
type Notice struct {
	ID      string // the same in every attempt
	Source  string // ARI of the group, or of the target if there is no group
	Type    string // e.g. "as.instance_state"
	Subject string // ARI of the instance or activity; may be empty
	Time    time.Time
	Data    []byte // a JSON object
	// Title and Text are the notice for people: one line, and the lines below it. Both may contain any text of users.
	Title, Text string
	// Alert is set if Text is that of an alert, so that a short message can list fewer findings. It is read-only.
	Alert *autoscaling.Alert
}

// Notifier sends notices. Notify makes one attempt. It returns nil when the endpoint has accepted the notice, Gone when
// the endpoint wants no more, and Throttled when it asks to wait for RetryAfter. After any other error, including an
// unknown outcome, the notice is sent again: endpoints recognise repeats by the id.
type Notifier interface {
	Notify(ctx context.Context, to Endpoint, n Notice) error
}
