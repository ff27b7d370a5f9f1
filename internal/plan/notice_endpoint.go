package plan

import (
	"errors"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// OpenEndpoint is Endpoint with the URL or the password from the secret that the target names. Its errors have no part
// of the value.
func OpenEndpoint(
	r fsm.Reader, t *autoscaling.NotificationTarget, now autoscaling.Time, open providers.OpenSecret,
) (providers.Endpoint, error) {
	to := Endpoint(t, now)
	id, _ := t.NamedSecret()
	if id == "" {
		return to, nil
	}
	secret, problem := openSecret(r, t.Namespace, id, open)
	if problem != "" {
		return to, errors.New("nothing was sent: " + problem.String())
	}
	// A value from a file often ends with a line break, and may begin with a byte order mark.
	value := strings.TrimRight(strings.TrimPrefix(secret.Value, "\ufeff"), "\r\n")
	if t.Mail != nil {
		to.Password = value
		return to, nil
	}
	to.URL = strings.TrimSpace(value)
	to.Hidden = true
	return to, autoscaling.ValidateWebhookURL("the URL in secret "+id, to.URL)
}
