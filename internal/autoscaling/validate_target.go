package autoscaling

import (
	"net/mail"
	"net/url"
	"strconv"
	"strings"
	"unicode"
)

// The errors of this file quote no URL and no id of a secret: either may be a password.

// ValidateWebhookURL checks a URL that a secret holds, or is about to hold.
func ValidateWebhookURL(field, text string) error { return validateWebhookURL(field, text) }

func validateWebhook(w *Webhook) error {
	switch w.Format {
	case "", FormatSlack, FormatText:
	default:
		return FieldErrorf("webhook.format", "must be CLOUDEVENTS, SLACK or TEXT")
	}
	if w.SigningSecret != "" {
		if err := checkSecretID("webhook.signing_secret", w.SigningSecret); err != nil {
			return err
		}
	}
	return first(validateWebhookAddress(w), checkRange("webhook.timeout", w.Timeout, MinWebhookTimeout, MaxWebhookTimeout))
}

func validateWebhookAddress(w *Webhook) error {
	switch {
	case w.URLSecret == "":
		return validateWebhookURL("webhook.url", w.URL)
	case w.URL != "":
		return FieldErrorf("webhook.url", "cannot be set together with webhook.url_secret: clear one of them")
	}
	return checkSecretID("webhook.url_secret", w.URLSecret)
}

func checkSecretID(field, id string) error {
	if !ValidID(id) {
		return FieldErrorf(field, "must be the id of a secret, not its value: an id has %s", IDSyntax)
	}
	return nil
}

// validateFindings checks what a target is told.
func validateFindings(t *NotificationTarget) error {
	switch t.Findings {
	case FindingsError, FindingsWarning:
		return nil
	case "":
		if t.AllNamespaces {
			return FieldErrorf("all_namespaces", "needs findings: set that, or clear both")
		}
		return nil
	}
	return FieldErrorf("findings", "must be ERROR or WARNING")
}

// validateHeartbeat keeps heartbeats apart from messages: a service that expects heartbeats counts any request as one.
func validateHeartbeat(t *NotificationTarget) error {
	switch {
	case t.Heartbeat == 0:
		return nil
	case t.Webhook == nil:
		return FieldErrorf("heartbeat", "needs a webhook: it is a GET")
	case t.Findings != "":
		return FieldErrorf("heartbeat", "cannot be set together with findings: create a target for each")
	case t.Webhook.Format != "":
		return FieldErrorf("heartbeat", "cannot be set together with webhook.format: it is a GET, which has no body")
	}
	return checkRange("heartbeat", t.Heartbeat, MinHeartbeat, MaxHeartbeat)
}

func validateMail(m *Mail) error {
	err := first(
		validateMailServer(m.Server),
		validateMailLogin(m),
		checkCount("mail.to", len(m.To), MaxMailRecipients),
		checkLength("mail.ca_cert", m.CACert, 0, MaxMailCACert),
	)
	if err != nil {
		return err
	}
	if len(m.To) == 0 {
		return FieldErrorf("mail.to", "needs at least one recipient")
	}
	for at, address := range m.To {
		if err := validateMailAddress(entry("mail.to", at), address); err != nil {
			return err
		}
	}
	return first(
		checkUnique("mail.to", m.To, func(address string) string { return address }),
		validateMailAddress("mail.from", m.From),
	)
}

func validateMailServer(text string) error {
	const field = "mail.server"
	if err := checkLength(field, text, 1, MaxWebhookURL); err != nil {
		return err
	}
	u, err := url.Parse(text)
	if err != nil {
		return FieldErrorf(field, "must be smtp://HOST:PORT or smtps://HOST:PORT")
	}
	hasMore := strings.Trim(u.Path, "/") != "" || strings.ContainsAny(text, "?#")
	switch {
	case u.Scheme != "smtp" && u.Scheme != "smtps":
		return FieldErrorf(field, "must begin with smtp:// or smtps://")
	case u.User != nil:
		return FieldErrorf(field, "must not contain a user name or password: set mail.user and mail.password_secret")
	case u.Hostname() == "":
		return FieldErrorf(field, "must name a host")
	case hasMore:
		return FieldErrorf(field, "must have nothing after the host and the port")
	case u.Port() == "":
		return nil
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); err != nil || port == 0 {
		return FieldErrorf(field, "must have a port from 1 to 65535")
	}
	return nil
}

func validateMailLogin(m *Mail) error {
	switch {
	case m.User == "" && m.PasswordSecret == "":
		return nil
	case m.User == "":
		return FieldErrorf("mail.user", "is required with mail.password_secret")
	case m.PasswordSecret == "":
		return FieldErrorf("mail.password_secret", "is required with mail.user")
	case strings.ContainsFunc(m.User, unicode.IsControl):
		return FieldErrorf("mail.user", "must not contain control characters")
	}
	return first(checkLength("mail.user", m.User, 1, MaxMailAddress), checkSecretID("mail.password_secret", m.PasswordSecret))
}

func validateMailAddress(field, text string) error {
	if err := checkLength(field, text, 1, MaxMailAddress); err != nil {
		return err
	}
	parsed, err := mail.ParseAddress(text)
	if err != nil || strings.ContainsFunc(text, unicode.IsControl) {
		return FieldErrorf(field, "%q must be one address, such as ops@example.com or Ops <ops@example.com>", text)
	}
	if strings.ContainsFunc(parsed.Address, func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII }) {
		return FieldErrorf(field, "%q must be ASCII without spaces, apart from the name before <", text)
	}
	return nil
}
