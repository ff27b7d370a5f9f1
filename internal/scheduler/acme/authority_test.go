package acme

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mholt/acmez/v3/acme"
)

// authority is an ACME server without sockets, for virtual time. It checks no signatures.
type authority struct {
	mu       sync.Mutex
	lifetime time.Duration
	skew     time.Duration
	advice   time.Time // zero: it gives none
	refusal  int       // the status for orders with "replaces"; 0: they are accepted
	stuck    bool      // orders that are finalized meanwhile stay "processing"
	broken   map[string]bool
	answers  func(name, token string) bool
	after    func() // each request

	contact        []string
	orders         []*fakeOrder
	issued, failed map[string][]time.Time
}

type fakeOrder struct {
	name, status, replaces string
	chain                  []byte
}

type payload struct {
	acme.Order
	Contact []string
	CSR     string
}

func newAuthority() *authority {
	return &authority{
		lifetime: 90 * day, broken: map[string]bool{}, after: func() {},
		issued: map[string][]time.Time{}, failed: map[string][]time.Time{},
	}
}

func (a *authority) with(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

func (a *authority) RoundTrip(r *http.Request) (*http.Response, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	defer a.after()
	var signed struct{ Payload string }
	var p payload
	if r.Body != nil {
		json.NewDecoder(r.Body).Decode(&signed)
		json.NewDecoder(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(signed.Payload))).Decode(&p)
	}
	w := httptest.NewRecorder()
	w.Header().Set("Replay-Nonce", "nonce")
	switch body := a.respond(w.Header(), "https://"+r.Host+"/", r.URL.Path[1:], p).(type) {
	case []byte:
		w.Header().Set("Content-Type", "application/pem-certificate-chain")
		w.Write(body)
	case acme.Problem:
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(body.Status)
		json.NewEncoder(w).Encode(body)
	default:
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(body)
	}
	return w.Result(), nil
}

func (a *authority) respond(h http.Header, base, path string, p payload) any {
	verb, id, _ := strings.Cut(path, "/")
	switch verb {
	case "directory", "nonce":
		return acme.Directory{NewNonce: base + "nonce", NewAccount: base + "join", NewOrder: base + "new", RenewalInfo: base + "ari"}
	case "join", "account":
		if slices.Contains(p.Contact, "mailto:ops@example.com") {
			return acme.Problem{Status: 400, Detail: "forbidden domain"}
		}
		if a.contact == nil || verb == "account" {
			a.contact = p.Contact
		}
		h.Set("Location", base+"account")
		return acme.Account{Contact: a.contact}
	case "ari":
		var info acme.RenewalInfo
		info.SuggestedWindow.Start, info.SuggestedWindow.End = a.advice, a.advice.Add(time.Hour)
		return info
	case "new":
		if p.Replaces != "" && a.refusal != 0 {
			return acme.Problem{Status: a.refusal}
		}
		id = fmt.Sprint(len(a.orders))
		a.orders = append(a.orders, &fakeOrder{name: p.Identifiers[0].Value, status: "pending", replaces: p.Replaces})
		h.Set("Location", base+"order/"+id)
	}
	n, _ := strconv.Atoi(id)
	if n >= len(a.orders) {
		return acme.Problem{Status: 404}
	}
	o := a.orders[n]
	switch verb {
	case "authorization":
		status := strings.Replace(o.status, "ready", "valid", 1)
		return acme.Authorization{Status: status, Challenges: []acme.Challenge{{
			Type: "http-01", Status: status, Token: id, URL: base + "challenge/" + id, Error: &acme.Problem{Detail: "NXDOMAIN"},
		}}}
	case "challenge":
		if o.status = "ready"; a.broken[o.name] || !a.answers(o.name, id) {
			o.status, a.failed[o.name] = "invalid", append(a.failed[o.name], time.Now())
		}
	case "finalize":
		o.status = "processing"
		if !a.stuck {
			a.issue(o, p.CSR)
		}
	case "chain":
		return o.chain
	}
	return acme.Order{
		Status: o.status, Authorizations: []string{base + "authorization/" + id},
		Finalize: base + "finalize/" + id, Certificate: base + "chain/" + id,
	}
}

func (a *authority) issue(o *fakeOrder, csr string) {
	der, _ := base64.RawURLEncoding.DecodeString(csr)
	request, _ := x509.ParseCertificateRequest(der)
	c := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: request.DNSNames, NotBefore: time.Now().Add(a.skew)}
	c.NotAfter = c.NotBefore.Add(a.lifetime)
	der, _ = x509.CreateCertificate(rand.Reader, c, c, request.PublicKey, ed25519.NewKeyFromSeed(make([]byte, 32)))
	o.status, o.chain = "valid", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	a.issued[o.name] = append(a.issued[o.name], time.Now())
}
