package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/internal/trust/secret"
)

// TLS makes a pool serve HTTPS.
type TLS struct {
	// Certificates of the pool. A client gets the one for the name that it asks for, or else the first one.
	Certificates []CertificateFiles `json:"-" yaml:"certificates"`
	// Orders a certificate for each host name of the pool's groups that has none. This accepts the authority's terms.
	// It needs redirect-from and master-key.
	ACME *ACME `json:"-" yaml:"acme"`
}

// CertificateFiles are a certificate and its key. They are read again when they change.
type CertificateFiles struct {
	// PEM file with the certificate, followed by its intermediate certificates. Required.
	CertFile string `json:"-" yaml:"cert-file,path"`
	// PEM file with the private key. Required.
	KeyFile string `json:"-" yaml:"key-file,path"`
}

const (
	reloadInterval = 2 * time.Second
	// expiryNotice is how long before its end a certificate is reported, unless that is more than a sixth of its life.
	// ACME clients renew when a third is left.
	expiryNotice = 14 * 24 * time.Hour
	// lostNameNotice is how long a name is reported that a new certificate lacks. That may be intended.
	lostNameNotice = 3 * 24 * time.Hour
)

// certificate is the newest usable content of a pair of files.
type certificate struct {
	files   CertificateFiles
	current atomic.Pointer[loadedCertificate]
	problem atomic.Value // string: why the files cannot be used now
	read    [2]string    // their content at the last reload that worked
}

// loadedCertificate is a certificate with the names of the one that it has replaced.
type loadedCertificate struct {
	*certs.Server
	since       time.Time
	formerNames []string
}

// certificates are those of a pool; nil: it has no TLS.
type certificates []*certificate

// loadCertificates reads the files of a pool. Errors start with the key that is wrong.
func loadCertificates(config *TLS) (certificates, error) {
	if config == nil {
		return nil, nil
	}
	all := make(certificates, len(config.Certificates))
	for n, files := range config.Certificates {
		all[n] = &certificate{files: files}
		if _, err := all[n].reload(time.Now()); err != nil {
			return nil, fmt.Errorf("tls.certificates[%d]: %w", n, err)
		}
	}
	return all, nil
}

// reload reads the files, and reports whether another certificate is in use now. After an error it is the same one.
func (c *certificate) reload(now time.Time) (changed bool, err error) {
	if c.files.CertFile == "" || c.files.KeyFile == "" {
		return false, errors.New("cert-file and key-file are required")
	}
	chain, chainErr := os.ReadFile(c.files.CertFile)
	key, keyErr := secret.Source{File: c.files.KeyFile}.Read()
	if err := errors.Join(chainErr, keyErr); err != nil {
		return false, err
	}
	read := [2]string{string(chain), key}
	if c.current.Load() != nil && read == c.read {
		return false, nil
	}
	pair, err := certs.ParseServer(chain, []byte(key))
	if err == nil {
		err = c.replace(pair, now)
	}
	if err != nil {
		return false, fmt.Errorf("%s and %s: %w", c.files.CertFile, c.files.KeyFile, err)
	}
	c.read = read
	return true, nil
}

// replace puts a certificate in use, unless clients reject it and accept the current one.
func (c *certificate) replace(pair *certs.Server, now time.Time) error {
	next := &loadedCertificate{Server: pair, since: now}
	if old := c.current.Load(); old != nil {
		if defect := pair.Defect(now); defect != "" && old.Defect(now) == "" {
			return errors.New("the new certificate " + defect)
		}
		next.formerNames = old.Leaf.DNSNames
		if len(certificates{c}.lostNames(old, now)) > 0 { // the names of a wrong file are no loss
			next.formerNames = old.formerNames
		}
	}
	c.current.Store(next)
	return nil
}

// watch reloads the files until ctx ends.
func (all certificates) watch(ctx context.Context, logger hclog.Logger) {
	for len(all) > 0 && providers.Pause(ctx, reloadInterval) == nil {
		all.reload(logger)
	}
}

func (all certificates) reload(logger hclog.Logger) {
	for _, c := range all {
		changed, err := c.reload(time.Now())
		problem := ""
		if err != nil {
			problem = err.Error()
		}
		if before := c.problem.Swap(problem); err != nil && before != problem {
			logger.Warn("new certificate files cannot be used, will retry", "error", err)
		} else if changed {
			logger.Info("new certificate in use", "file", c.files.CertFile, "expires", c.current.Load().Leaf.NotAfter)
		}
	}
}

// uncovered returns the names that no valid certificate has.
func (all certificates) uncovered(names []string, now time.Time) []string {
	names = slices.Clone(names)
	for _, c := range all {
		if pair := c.current.Load(); pair.Defect(now) == "" {
			names = slices.DeleteFunc(names, pair.Covers)
		}
	}
	return names
}

// lostNames returns the names that a recent replacement has left without a certificate.
func (all certificates) lostNames(c *loadedCertificate, now time.Time) []string {
	if now.Sub(c.since) > lostNameNotice {
		return nil
	}
	return slices.DeleteFunc(all.uncovered(c.formerNames, now), c.Covers)
}

// UncoveredHostnames returns the names for which a pool serves HTTPS without a valid certificate.
func (s *Server) UncoveredHostnames(pool string, names []string, now time.Time) []string {
	if p := s.pools[pool]; p != nil && p.certificates != nil {
		return slices.DeleteFunc(s.HostnamesToOrder(pool, names, now), func(name string) bool {
			pair := p.stored.Load().Ordered[name]
			return pair != nil && pair.Defect(now) == ""
		})
	}
	return nil
}

// CertificateProblem is what needs attention about a certificate of a pool.
type CertificateProblem struct {
	Reason  string // SOON, EXPIRED, REJECTED or NOT_RELOADED
	Message string
}

// CertificateProblems returns the problems of the certificates of all pools.
func (s *Server) CertificateProblems(now time.Time) (problems []CertificateProblem) {
	for _, pool := range s.Pools() {
		problems = append(problems, s.pools[pool].certificates.problems(pool, now)...)
	}
	return problems
}

// CertificateProblems returns the problems that the pool would start with.
func (c PoolConfig) CertificateProblems(pool string, now time.Time) []CertificateProblem {
	all, _ := loadCertificates(c.TLS) // validation reports the error
	return all.problems(pool, now)
}

func (all certificates) problems(pool string, now time.Time) (problems []CertificateProblem) {
	for _, c := range all {
		pair := c.current.Load()
		add := func(reason, format string, args ...any) {
			message := fmt.Sprintf("the certificate %s of pool %s ", c.files.CertFile, pool) + fmt.Sprintf(format, args...)
			problems = append(problems, CertificateProblem{reason, message})
		}
		end, left := pair.End.UTC().Format(time.RFC3339), pair.End.Sub(now)
		if problem, _ := c.problem.Load().(string); problem != "" {
			add("NOT_RELOADED", "is still the one that ends at %s: %s", end, problem)
		}
		switch {
		case left <= 0:
			add("EXPIRED", "%s", pair.Defect(now))
			continue
		case left < min(expiryNotice, pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore)/6):
			add("SOON", "expires at %s", end)
		}
		if problem := cmp.Or(pair.Defect(now), pair.Warning()); problem != "" {
			add("REJECTED", "%s", problem)
		} else if lost := all.lostNames(pair, now); len(lost) > 0 {
			add("REJECTED", "no longer has the name %q, and no other certificate has it", lost[0])
		}
	}
	return problems
}
