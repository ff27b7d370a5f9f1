package setup

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/trust/pki"
)

// authorities are the certificate authorities in a cluster's directory. Its files show how far a rotation has come:
//
//	                        ca.pem     ca-key.pem   retired-ca.pem   issues for "up"
//	before                  old        old                           old
//	between the steps       new, old   new, old                      old
//	while nodes restart     new        new, old     old              new
//	afterwards              new        new          old              new
type authorities struct {
	// saved and retired are what authorityFile and retiredFile had at the start.
	saved, retired pki.Bundle
	// wanted is what the nodes are to trust after this run.
	wanted pki.Bundle
	// old and new are nil unless a rotation is under way.
	old, new *pki.Authority
}

// readAuthorities works without ca-key.pem, which a run needs only to issue a certificate.
func (u *up) readAuthorities() error {
	saved, savedErr := u.dir.read(authorityFile)
	retired, retiredErr := u.dir.read(retiredFile)
	u.needsAuthority = saved == nil
	if err := cmp.Or(savedErr, retiredErr); err != nil || u.needsAuthority {
		return err
	}
	a := authorities{saved: pki.ReadBundle(saved), retired: pki.ReadBundle(retired)}
	a.wanted = a.saved
	if newest, err := pki.Open(string(u.dir)); err == nil {
		for _, c := range a.known().Without(newest.Certificate()) {
			if old, err := pki.OpenAs(string(u.dir), pki.Bundle{c}.PEM()); err == nil {
				a.old = old
				a.new = newest
			}
		}
	}
	u.authorities = a
	return nil
}

// known returns the authorities that mark a host or a context as the cluster's.
func (a authorities) known() pki.Bundle { return slices.Concat(a.saved, a.retired) }

func (a authorities) rotates() bool { return a.old != nil }

// wantsBoth reports whether this run leaves the cluster between the two steps.
func (a authorities) wantsBoth() bool { return a.rotates() && a.wanted.Has(a.old.Certificate()) }

// file returns the ca.pem of the nodes, given that of the directory.
func (a authorities) file(saved []byte) []byte {
	if a.rotates() {
		return a.wanted.PEM()
	}
	return saved
}

// fileAtStart returns the ca.pem that a node must have been started with. A running node reads an added authority by
// itself, but only a restart closes the connections that a removed one has admitted.
func (a authorities) fileAtStart(saved []byte) []byte {
	if a.wantsBoth() {
		return a.wanted.Without(a.new.Certificate()).PEM()
	}
	return a.file(saved)
}

// issuer returns the authority for the certificates of this run. Between the steps, some nodes and clients may trust
// only the old one.
func (u *up) issuer() (*pki.Authority, error) {
	if u.authorities.wantsBoth() {
		return u.authorities.old, nil
	}
	return pki.Open(string(u.dir))
}

// allCheckCertificates reports whether, after this run, each node refuses the certificates of removed and replaced ones.
// Only then may a node's certificate last as long as the authority.
func (u *up) allCheckCertificates() bool {
	upgradesAll := !u.keepsBuild && len(u.membersOffLine(u.status)) == 0
	return upgradesAll || client.IsMigrated(u.status)
}

// canLastLonger reports whether the node has a certificate for a year, where it could have a lasting one.
func (u *up) canLastLonger(n *node) bool {
	issuer, err := u.issuer()
	own := pki.ReadBundle([]byte(n.facts["node.pem"]))
	if err != nil || len(own) == 0 || !u.allCheckCertificates() {
		return false
	}
	return own[0].NotAfter.Before(issuer.Certificate().NotAfter)
}

func (n *node) trusted() pki.Bundle { return pki.ReadBundle([]byte(n.facts[authorityFile])) }

// bundleIn returns the certificates in a file, if it can be read.
func bundleIn(file string) pki.Bundle {
	text, _ := os.ReadFile(file)
	return pki.ReadBundle(text)
}

// checkAuthoritiesAreCurrent keeps an outdated copy of the directory from undoing either step of a rotation. Authorities
// of another name are the user's own, which may come and go.
func (u *up) checkAuthoritiesAreCurrent(n *node) error {
	a := u.authorities
	if len(a.saved) == 0 {
		return nil
	}
	newest := a.saved[0]
	trusted := n.trusted()
	for _, c := range trusted.Without(a.known()...) {
		if bytes.Equal(c.RawSubject, newest.RawSubject) {
			return fmt.Errorf("it trusts an authority that %s lacks: get the current copy of that directory. "+
				"If nobody has one, append the host's /etc/as/ca.pem to %s there, and the next run removes that authority",
				u.dir, retiredFile)
		}
	}
	for _, c := range a.saved.Without(trusted...) {
		isPredecessor := bytes.Equal(c.RawSubject, newest.RawSubject) && !c.NotBefore.After(newest.NotBefore)
		if isPredecessor && trusted.Has(newest) {
			return fmt.Errorf("it no longer trusts the old authority, which %s still has: get the current copy of that "+
				"directory. If nobody has one, append %s to %s there, and replace it by the host's /etc/as/ca.pem",
				u.dir, authorityFile, retiredFile)
		}
	}
	return nil
}

// foreignNodeError is about a node that trusts none of the directory's authorities. It may well be one of the user's own
// cluster, so the advice must not cost its data.
func (d directory) foreignNodeError() error {
	return fmt.Errorf("it is a node of another cluster, or %s lacks its cluster's present authority: use that cluster's "+
		"--name and the current copy of its directory. With these, \"cluster up --add-authority\" starts to replace "+
		"the authority, and \"cluster down\" removes a host", d)
}
