package plan

import (
	"errors"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// OpenEndpoint is Endpoint with the URL, the password and the signing secrets from the secrets that the target names. Its
// errors have no part of a value.
func OpenEndpoint(
	r fsm.Reader, t *autoscaling.NotificationTarget, now autoscaling.Time, open providers.OpenSecret,
) (providers.Endpoint, error) {
	to := Endpoint(t, now)
	values := map[string]string{}
	for _, named := range t.NamedSecrets() {
		secret, problem := openSecret(r, t.Namespace, named.ID, open)
		if problem != "" {
			return to, errors.New("nothing was sent: " + problem.String())
		}
		// A value from a file often ends with a line break, and may begin with a byte order mark.
		values[named.ID] = strings.TrimRight(strings.TrimPrefix(secret.Value, "\ufeff"), "\r\n")
	}
	if t.Mail != nil {
		to.Password = values[t.Mail.PasswordSecret]
		return to, nil
	}
	if id := t.Webhook.SigningSecret; id != "" {
		to.Secrets = strings.Fields(values[id])
		if err := checkSigningSecrets(id, to.Secrets); err != nil {
			return to, err
		}
	}
	id := t.Webhook.URLSecret
	if id == "" {
		return to, nil
	}
	to.URL = strings.TrimSpace(values[id])
	to.Hidden = true
	return to, autoscaling.ValidateWebhookURL("the URL in secret "+id, to.URL)
}

func checkSigningSecrets(id string, secrets []string) error {
	if len(secrets) == 0 || len(secrets) > 2 {
		return errors.New("nothing was sent: secret " + id + " must hold one signing secret, or two with a space between them")
	}
	for _, secret := range secrets {
		if err := autoscaling.ValidateWebhookSecret("nothing was sent: the value of secret "+id, secret); err != nil {
			return err
		}
	}
	return nil
}
