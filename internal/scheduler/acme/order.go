package acme

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/mholt/acmez/v3/acme"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
	"github.com/asctl/as/internal/trust/certs"
)

var (
	errRejected   = errors.New("the authority rejected the order")
	errUnfinished = errors.New("the authority has not finished the order")
)

// order follows the status that the authority reports, so it continues wherever an earlier leader has stopped.
func (j *job) order(ctx context.Context) error {
	if renewal.WaitsForDNS(j.record, j.pool.Directory) && !j.hasNewAddresses(ctx) {
		return errors.New(j.record.Failure.Message)
	}
	if err := j.register(ctx); err != nil {
		return err
	}
	order, err := j.resumeOrPlace(ctx)
	for err == nil { // ends with ctx
		switch order.Status {
		case acme.StatusPending:
			err = cmp.Or(j.authorize(ctx, order), providers.Pause(ctx, pollInterval/4))
		case acme.StatusReady:
			err = j.finalize(ctx, order)
		case acme.StatusProcessing:
			err = providers.Pause(ctx, pollInterval)
		case acme.StatusValid:
			return j.download(ctx, order)
		default:
			if order.Error != nil {
				return errors.Join(errRejected, *order.Error)
			}
			return errors.Join(errRejected, j.authorize(ctx, order)) // for the reason
		}
		if err == nil {
			order, err = j.client.GetOrder(ctx, j.account, order)
		}
	}
	return err
}

func (j *job) resumeOrPlace(ctx context.Context) (acme.Order, error) {
	open, directory, now := j.record.Order, j.pool.Directory, j.Node.Now()
	if renewal.CanResume(open, directory, now) && j.Keys.Check(open.Key.KeyID) == nil {
		order, err := j.client.GetOrder(ctx, j.account, acme.Order{Location: open.URL})
		gone := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}
		if problem, _ := errors.AsType[acme.Problem](err); !slices.Contains(gone, problem.Status) {
			return order, err
		}
	}
	request := acme.Order{Identifiers: []acme.Identifier{{Type: "dns", Value: j.Name}}}
	key, err := j.newKey(j.record.Resource())
	if err != nil {
		return request, err
	}
	if offers, _ := j.client.GetDirectory(ctx); offers.RenewalInfo != "" && j.record.Directory == directory {
		request.Replaces, _ = acme.ARIUniqueIdentifier(j.leaf()) // it is optional
	}
	order, err := j.client.NewOrder(ctx, j.account, request)
	problem, responded := errors.AsType[acme.Problem](err)
	isLimited := problem.Status == http.StatusTooManyRequests // only an order with replaces is exempt from limits
	if responded && !isLimited && request.Replaces != "" {
		request.Replaces = "" // it was replaced already, is another account's, or is unknown
		order, err = j.client.NewOrder(ctx, j.account, request)
	}
	j.placed = err == nil || ctx.Err() != nil // a request that was cut off may have arrived
	if err != nil {
		return order, err
	}
	open = autoscaling.CertificateOrder{Directory: directory, URL: text.Line(order.Location), Key: key, CreateTime: now}
	return order, j.update(ctx, func(c *autoscaling.Certificate, _ autoscaling.Time) { c.Order = open })
}

func (j *job) authorize(ctx context.Context, order acme.Order) error {
	if len(order.Authorizations) != 1 {
		return fmt.Errorf("%w: it has %d authorizations for one name", errRejected, len(order.Authorizations))
	}
	a, err := j.client.GetAuthorization(ctx, j.account, order.Authorizations[0])
	if err == nil && a.Status == acme.StatusPending {
		err = j.accept(ctx, a.Challenges)
	}
	if err == nil {
		a, err = j.client.PollAuthorization(ctx, j.account, a)
	}
	if a.Status == acme.StatusInvalid {
		return errors.Join(errRejected, err)
	}
	return err
}

// accept gives the nodes the response to the challenge, and then has the authority request it.
func (j *job) accept(ctx context.Context, offered []acme.Challenge) error {
	n := slices.IndexFunc(offered, func(c acme.Challenge) bool { return c.Type == acme.ChallengeTypeHTTP01 })
	if n < 0 {
		return fmt.Errorf("%w: it offers no HTTP challenge", errRejected)
	}
	err := j.update(ctx, func(c *autoscaling.Certificate, _ autoscaling.Time) {
		c.Order.Response = text.Line(offered[n].KeyAuthorization)
	})
	if err != nil || offered[n].Status != acme.StatusPending {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	if err := j.pool.Await(waiting, j.pool.Ref.Pool, j.before+1); err != nil {
		return fmt.Errorf("not all nodes can answer the challenge: %w", err)
	}
	_, err = j.client.InitiateChallenge(ctx, j.account, offered[n])
	return err
}

func (j *job) finalize(ctx context.Context, order acme.Order) error {
	key, err := j.openKey(j.record.Resource(), j.record.Order.Key)
	if err != nil {
		return err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{j.Name}}, key)
	if err == nil {
		_, err = j.client.FinalizeOrder(ctx, j.account, order, request)
	}
	return err
}

func (j *job) download(ctx context.Context, order acme.Order) error {
	key, keyErr := j.Keys.Open(j.record.Resource(), j.record.Order.Key.KeyID, j.record.Order.Key.Sealed)
	chains, err := j.client.GetCertificateChain(ctx, j.account, order.Certificate)
	if err := cmp.Or(err, keyErr); err != nil {
		return err
	}
	issued, err := certs.ParseServer(chains[0].ChainPEM, []byte(key))
	if err != nil {
		return fmt.Errorf("the authority's certificate: %w", err)
	}
	j.Logger.Info("certificate issued", "hostname", j.Name, "expires", issued.End)
	return j.update(ctx, func(c *autoscaling.Certificate, now autoscaling.Time) {
		c.Chain = issued.Chain()
		c.NotBefore, c.NotAfter = autoscaling.TimeOf(issued.Leaf.NotBefore), autoscaling.TimeOf(issued.End)
		renewal.Issued(c, now)
	})
}

// register finds the account of the cluster's key, or creates it. A new key is committed before the authority sees it.
func (j *job) register(ctx context.Context) (err error) {
	j.registering.Lock()
	defer j.registering.Unlock()
	a := j.Node.Machine().View().ACMEAccount(j.pool.Directory)
	if a == nil || j.Keys.Check(a.Key.KeyID) != nil {
		a = &autoscaling.ACMEAccount{Directory: j.pool.Directory}
		if a.Key, err = j.newKey(a.Directory); err != nil {
			return err
		}
		if err := j.Node.Do(ctx, func(tx *fsm.Tx) error { tx.PutACMEAccount(a); return nil }); err != nil {
			return err
		}
	}
	if j.account.PrivateKey, err = j.openKey(a.Directory, a.Key); err != nil {
		return err
	}
	j.account.TermsOfServiceAgreed = true // by the setting acme
	if j.pool.Email != "" {
		j.account.Contact = []string{"mailto:" + j.pool.Email}
	}
	contact := slices.Clone(j.account.Contact)
	if j.account, err = j.client.NewAccount(ctx, j.account); err == nil && !slices.Equal(j.account.Contact, contact) {
		j.account.Contact = contact
		_, _ = j.client.UpdateAccount(ctx, j.account) // the former email must not keep a certificate from being renewed
	}
	return err
}
