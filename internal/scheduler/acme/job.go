package acme

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/mholt/acmez/v3/acme"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
)

var errChanged = errors.New("the certificate has changed meanwhile")

// job orders a certificate or asks when to renew it, and records the outcome.
type job struct {
	*Manager
	renewal.Call
	pool    *Pool
	need    renewal.Need
	peers   []string // the names of its namespace
	cancel  context.CancelFunc
	placed  bool // it has placed an order
	record  *autoscaling.Certificate
	client  *acme.Client
	account acme.Account
	before  uint64 // the index of the state before the last update; nodes need not report that of a later entry
}

func (j *job) run(ctx context.Context) {
	j.client = &acme.Client{Directory: j.pool.Directory, HTTPClient: j.pool.Client, PollInterval: pollInterval}
	limited, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	var err error
	if !j.Orders {
		advice, _ := j.client.GetRenewalInfo(limited, j.leaf()) // not all authorities give any
		err = j.update(ctx, func(c *autoscaling.Certificate, now autoscaling.Time) {
			at, window := c.RenewTime.Std(), advice.SuggestedWindow
			isOutside := at.Before(window.Start) || at.After(window.End)
			c.AdviceTime = now
			if advice.HasWindow() && isOutside {
				renewal.Schedule(c, autoscaling.TimeOf(advice.SelectedTime))
			}
		})
	} else if err = j.order(limited); err != nil && ctx.Err() == nil {
		if limited.Err() != nil && j.record.Order.URL != "" {
			err = errUnfinished
		}
		err = j.fail(ctx, err)
	}
	if err != nil && !errors.Is(err, errChanged) {
		_ = providers.Pause(ctx, idleInterval) // in place of the backoff that could not be recorded
	}
}

// hasNewAddresses looks the name up, and records its addresses if they have changed.
func (j *job) hasNewAddresses(ctx context.Context) bool {
	found, err := j.LookUp(ctx, j.Name+".")
	addresses := text.Line(strings.Join(slices.Sorted(slices.Values(found)), " "))
	record := func(c *autoscaling.Certificate, _ autoscaling.Time) { c.Failure.Addresses = addresses }
	return err == nil && addresses != j.record.Failure.Addresses && j.update(ctx, record) == nil
}

func (j *job) fail(ctx context.Context, err error) error {
	j.Logger.Warn("certificate was not issued, will retry", "hostname", j.Name, "error", err)
	problem, _ := errors.AsType[acme.Problem](err)
	failing := 0
	view := j.Node.Machine().View()
	for _, name := range j.peers {
		if c := view.Certificate(name); c != nil && c.IsFailing() {
			failing++
		}
	}
	return j.update(ctx, func(c *autoscaling.Certificate, now autoscaling.Time) {
		renewal.Failed(c, j.pool.Directory, errors.Is(err, errRejected), failing, now)
		if problem.Status == http.StatusTooManyRequests {
			renewal.Limited(c)
		}
		if errors.Is(err, errUnfinished) && renewal.IsStuck(c, j.need, now) {
			c.Order = autoscaling.CertificateOrder{}
		}
		c.Failure.Message = text.Short(cmp.Or(problem.Detail, err.Error()), 1000)
	})
}

// update commits a change of the record, unless it was deleted or replaced.
func (j *job) update(ctx context.Context, change func(*autoscaling.Certificate, autoscaling.Time)) error {
	var next autoscaling.Certificate
	order := j.record.Order.URL
	err := j.Node.Do(ctx, func(tx *fsm.Tx) error {
		c := tx.Certificate(j.Name)
		if c == nil || c.Order.URL != order {
			return errChanged
		}
		_, j.before = tx.LogPosition()
		next = *c
		change(&next, tx.Now())
		tx.PutCertificate(&next)
		return nil
	})
	if err == nil {
		j.record = &next
	}
	return err
}

// leaf returns the certificate of a record that has one. It was parsed before it was stored.
func (j *job) leaf() *x509.Certificate {
	block, _ := pem.Decode(j.record.Chain)
	leaf, _ := x509.ParseCertificate(block.Bytes)
	return leaf
}

// newKey returns a private key that is sealed under the name, with the first master key that most voters have.
func (m *Manager) newKey(name string) (autoscaling.CertificateKey, error) {
	ids := m.Keys.IDs()
	first := slices.IndexFunc(ids, m.Node.MajorityHasKey)
	if first < 0 {
		return autoscaling.CertificateKey{}, errors.New("no key can be sealed: give all nodes the same master-key")
	}
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // neither call fails with this curve
	der, _ := x509.MarshalECPrivateKey(key)
	sealed, err := m.Keys.Only(ids[first]).Seal(name, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}))
	return autoscaling.CertificateKey{KeyID: sealed.KeyID, Sealed: sealed.Box}, err
}

// openKey opens a result of newKey.
func (m *Manager) openKey(name string, sealed autoscaling.CertificateKey) (*ecdsa.PrivateKey, error) {
	text, err := m.Keys.Open(name, sealed.KeyID, sealed.Sealed)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode([]byte(text))
	return x509.ParseECPrivateKey(block.Bytes)
}
