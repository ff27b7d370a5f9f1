package autoscaling

import (
	"strings"
	"time"
)

// Certificate is a certificate for built-in pools, with the state of its orders.
type Certificate struct {
	// ID is the host name if the certificate is ordered by ACME. The id of one's own has no dot.
	ID        string         `cbor:"1,keyasint,omitempty"`
	Chain     []byte         `cbor:"2,keyasint,omitempty"` // PEM; empty before it is issued
	Key       CertificateKey `cbor:"3,keyasint,omitempty"`
	Hostnames []string       `cbor:"4,keyasint,omitempty"`
	NotBefore Time           `cbor:"5,keyasint,omitempty" time:"given"`
	NotAfter  Time           `cbor:"6,keyasint,omitempty" time:"given"`

	Directory  string           `cbor:"7,keyasint,omitempty"` // of the authority that issued Chain
	RenewTime  Time             `cbor:"8,keyasint,omitempty" time:"given"`
	AdviceTime Time             `cbor:"9,keyasint,omitempty" time:"since"`  // of the last advice on renewal
	UnusedTime Time             `cbor:"10,keyasint,omitempty" time:"since"` // since when no group needs it
	Order      CertificateOrder `cbor:"11,keyasint,omitempty"`              // zero: none is open
	Failure    OrderFailure     `cbor:"12,keyasint,omitempty"`              // zero: the last order succeeded
	IssueTime  Time             `cbor:"13,keyasint,omitempty" time:"since"`

	Namespace string `cbor:"14,keyasint,omitempty"` // that has needed it last
}

// CertificateKey is a private key in PEM format, sealed with a master key.
type CertificateKey struct {
	KeyID  string `cbor:"1,keyasint,omitempty"`
	Sealed []byte `cbor:"2,keyasint,omitempty"`
}

// CertificateOrder is what any leader needs to continue an order.
type CertificateOrder struct {
	Directory  string         `cbor:"1,keyasint,omitempty"`
	URL        string         `cbor:"2,keyasint,omitempty"`
	Key        CertificateKey `cbor:"3,keyasint,omitempty"`
	Response   string         `cbor:"4,keyasint,omitempty"` // to the challenge: TOKEN.THUMBPRINT, which is public
	CreateTime Time           `cbor:"5,keyasint,omitempty" time:"since"`
}

// OrderFailure describes the failures since the last success.
type OrderFailure struct {
	Message    string        `cbor:"1,keyasint,omitempty"`
	Time       Time          `cbor:"2,keyasint,omitempty" time:"since"`
	Backoff    time.Duration `cbor:"3,keyasint,omitempty"`
	Directory  string        `cbor:"4,keyasint,omitempty"` // the backoff holds only for this authority
	Rejections int32         `cbor:"5,keyasint,omitempty"` // failed validations
	Errors     int32         `cbor:"6,keyasint,omitempty"` // other failures since the last of those
	Addresses  string        `cbor:"7,keyasint,omitempty"` // of the host name, at the last lookup
}

// RetryTime returns when the order is tried again.
func (f OrderFailure) RetryTime() Time { return f.Time.Add(f.Backoff) }

// ACMEAccount is the cluster's key at an authority.
type ACMEAccount struct {
	Directory string         `cbor:"1,keyasint,omitempty"`
	Key       CertificateKey `cbor:"2,keyasint,omitempty"` // bound to Directory
	Orders    *OrderLog      `cbor:"3,keyasint,omitempty"`
}

// Resource returns the full name, to which the certificate's keys are bound.
func (c *Certificate) Resource() string { return "certificates/" + c.ID }

// IsOwn reports whether a caller has set the certificate.
func (c *Certificate) IsOwn() bool { return !strings.Contains(c.ID, ".") }

// WasIssued reports whether the record has a certificate, which may have expired.
func (c *Certificate) WasIssued() bool { return len(c.Chain) > 0 }

// IsAbandoned reports whether no group needs a name that never had a certificate. Only its backoff is still of use.
func (c *Certificate) IsAbandoned() bool { return !c.WasIssued() && c.UnusedTime != Never }

// IsFailing reports whether a certificate is needed and its last order has failed.
func (c *Certificate) IsFailing() bool { return c.Failure.Message != "" && c.UnusedTime == Never }

// Lifetime returns the whole time for which the certificate is valid.
func (c *Certificate) Lifetime() time.Duration { return c.NotAfter.Sub(c.NotBefore) }
