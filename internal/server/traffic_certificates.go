package server

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/internal/trust/secret"
)

// storedCertificates opens the certificates of the state for this node's pools.
type storedCertificates struct {
	edges map[string]*builtin.Edge
	keys  *secret.Keyring

	mu      sync.Mutex
	records []*autoscaling.Certificate
	opened  map[string]openedCertificate // by id
}

type openedCertificate struct {
	*certs.Server
	from *autoscaling.Certificate
}

// set serves the records. For one whose key cannot be opened, it keeps serving the predecessor.
func (s *storedCertificates) set(records []*autoscaling.Certificate) {
	s.mu.Lock()
	s.records = records
	s.mu.Unlock()
	_ = s.publish() // the check of the master keys reports it
}

// publish opens what the present master keys allow, and returns an error if one is missing.
func (s *storedCertificates) publish() (problem error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stored := &builtin.Stored{Ordered: map[string]*certs.Server{}, Challenges: map[string]string{}}
	before := s.opened
	s.opened = map[string]openedCertificate{}
	for _, c := range s.records {
		if token, _, ok := strings.Cut(c.Order.Response, "."); ok {
			stored.Challenges[token] = c.Order.Response
		}
		if len(c.Chain) == 0 {
			continue
		}
		opened, err := s.open(c, before[c.ID])
		if err != nil {
			problem = fmt.Errorf("the key of a certificate cannot be opened: %w; see asctl certificate list", err)
		}
		switch s.opened[c.ID] = opened; {
		case opened.Server == nil:
		case c.IsOwn():
			stored.Own = append(stored.Own, opened.Server)
		default:
			stored.Ordered[c.ID] = opened.Server
		}
	}
	for _, e := range s.edges {
		e.Server.SetStored(stored)
	}
	return problem
}

func (s *storedCertificates) open(c *autoscaling.Certificate, before openedCertificate) (openedCertificate, error) {
	if err := s.keys.Check(c.Key.KeyID); err != nil || before.from == c {
		return before, err
	}
	key, keyErr := s.keys.Open(c.Resource(), c.Key.KeyID, c.Key.Sealed)
	pair, err := certs.ParseServer(c.Chain, []byte(key))
	if err != nil {
		return before, cmp.Or(keyErr, err)
	}
	return openedCertificate{pair, c}, nil
}

// followCertificates also follows a held state, since a restore does not set certificates back.
func (t *traffic) followCertificates(view fsm.View) {
	if records := slices.Collect(view.Certificates()); !slices.Equal(records, t.saved.Certificates) {
		t.saved.Certificates = records
		t.certificates.set(records)
		t.save(true)
	}
}
