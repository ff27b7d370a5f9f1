package autoscaling

import (
	"net/url"
	"slices"
	"time"
)

// FindingSeverity is the least severity of the findings that a target is told. It is empty if the target is told none.
type FindingSeverity string

const (
	FindingsError   FindingSeverity = "ERROR"
	FindingsWarning FindingSeverity = "WARNING"
)

// WebhookFormat is the format of a request's body. It is empty for CloudEvents.
type WebhookFormat string

const (
	FormatSlack WebhookFormat = "SLACK"
	FormatText  WebhookFormat = "TEXT"
)

// Mail is a mail server, and the addresses of the messages that it gets.
type Mail struct {
	Server         string   `cbor:"1,keyasint,omitempty"` // smtp://HOST[:PORT] or smtps://HOST[:PORT]
	User           string   `cbor:"2,keyasint,omitempty"` // empty: no login
	PasswordSecret string   `cbor:"3,keyasint,omitempty"` // id of a secret in the target's namespace
	From           string   `cbor:"4,keyasint,omitempty"`
	To             []string `cbor:"5,keyasint,omitempty"`
	CACert         string   `cbor:"6,keyasint,omitempty" text:"lines"` // PEM; empty: the system's authorities
}

// Bounds of mail and heartbeats.
const (
	MaxMailRecipients = 20
	MaxMailAddress    = 254
	MaxMailCACert     = 16 << 10
	MailTimeout       = 30 * time.Second // of one attempt
	MinHeartbeat      = 10 * time.Second
	MaxHeartbeat      = 24 * time.Hour
)

// Address returns where the server listens, and whether it speaks TLS from the first byte. Port 465 does so whatever
// the scheme says (RFC 8314).
func (m *Mail) Address() (host, port string, implicitTLS bool) {
	u, err := url.Parse(m.Server)
	if err != nil {
		return "", "", false
	}
	implicitTLS = u.Scheme == "smtps" || u.Port() == "465"
	switch {
	case u.Port() != "":
		return u.Hostname(), u.Port(), implicitTLS
	case implicitTLS:
		return u.Hostname(), "465", true
	}
	return u.Hostname(), "587", false
}

// NamedSecret is the id of a secret, and the field of a target that names it.
type NamedSecret struct{ ID, Field string }

// NamedSecrets returns the secrets that have the target's URL, password or signing secret.
func (t *NotificationTarget) NamedSecrets() []NamedSecret {
	var named []NamedSecret
	switch {
	case t.Mail != nil:
		named = []NamedSecret{{t.Mail.PasswordSecret, "mail.password_secret"}}
	case t.Webhook != nil:
		named = []NamedSecret{{t.Webhook.URLSecret, "webhook.url_secret"}, {t.Webhook.SigningSecret, "webhook.signing_secret"}}
	}
	return slices.DeleteFunc(named, func(s NamedSecret) bool { return s.ID == "" })
}

// NamesSecret reports whether the secret is one of NamedSecrets.
func (t *NotificationTarget) NamesSecret(id string) bool {
	return slices.ContainsFunc(t.NamedSecrets(), func(s NamedSecret) bool { return s.ID == id })
}
