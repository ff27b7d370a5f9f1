package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

type issued struct {
	template  *x509.Certificate
	signer    *ecdsa.PrivateKey
	cert, key string
}

// issue signs a certificate, by itself if there is no issuer.
func issue(t *testing.T, name string, by *issued, changes ...func(*x509.Certificate)) *issued {
	c := &issued{template: &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
	}}
	for _, change := range changes {
		change(c.template)
	}
	if c.signer, _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); by == nil {
		by = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c.template, by.template, c.signer.Public(), by.signer)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := x509.MarshalPKCS8PrivateKey(c.signer)
	c.cert = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	c.key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	return c
}

func TestPEMIsReadAsPeopleSaveAndJoinIt(t *testing.T) {
	root := issue(t, "root", nil)
	leaf := issue(t, "shop", root)
	for name, save := range map[string]func(string) string{
		"byte order mark":  func(s string) string { return "\ufeff" + s },
		"CR":               func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
		"no last line end": strings.TrimSpace,
		"UTF-16": func(s string) string {
			s, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(s, "\n", "\r\n"))
			return s
		},
	} {
		if s, err := ParseServer([]byte(save(leaf.cert)+save(root.cert)), []byte(save(leaf.key))); err != nil || s.issuer == nil {
			t.Errorf("%s: the chain is not read whole: %v", name, err)
		}
	}
}

func TestUnusablePairsNameTheCause(t *testing.T) {
	root := issue(t, "root", nil)
	leaf := issue(t, "shop", root)
	der, _ := pem.Decode([]byte(leaf.cert))
	for want, files := range map[string][2]string{
		"wrong order":    {root.cert + leaf.cert, leaf.key},
		"is encrypted":   {leaf.cert, string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("x")}))},
		"is binary":      {string(der.Bytes), leaf.key},
		"is incomplete":  {leaf.cert + root.cert[:100], leaf.key},
		"does not match": {leaf.cert, root.key},
	} {
		if _, err := ParseServer([]byte(files[0]), []byte(files[1])); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestCertificatesAreCheckedAsClientsDo(t *testing.T) {
	same, expire := func(*x509.Certificate) {}, func(c *x509.Certificate) { c.NotAfter = now }
	public := func(c *x509.Certificate) { c.IssuingCertificateURL = []string{"http://ca.test"} }
	root := issue(t, "root", nil, expire)
	good, old := issue(t, "ca", root), issue(t, "ca", root, expire)
	for n, c := range []struct {
		by                     *issued
		change                 func(*x509.Certificate)
		chain, defect, warning string
	}{
		{nil, same, "", "", ""},
		{root, same, "", "", ""},
		{root, same, root.cert, "", ""},
		{good, public, root.cert + old.cert + good.cert, "", ""},
		{nil, expire, "", "expired at 2030", ""},
		{old, same, old.cert, "has an intermediate certificate that expired", ""},
		{nil, func(c *x509.Certificate) { c.NotBefore = now.Add(time.Minute) }, "", "is not valid before", ""},
		{nil, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }, "", "is not for servers", ""},
		{nil, func(c *x509.Certificate) { c.DNSNames = nil }, "", "", "has no subject alternative name"},
		{good, func(c *x509.Certificate) { c.SignatureAlgorithm = x509.ECDSAWithSHA1 }, "", "", "is signed with SHA-1"},
		{good, public, "", "", "is not followed"},
		{good, same, old.cert, "", "is not followed"},
	} {
		leaf := issue(t, "shop", c.by, c.change)
		s, err := ParseServer([]byte(leaf.cert+c.chain), []byte(leaf.key))
		if err != nil {
			t.Fatal(err)
		}
		for _, pair := range [][2]string{{s.Defect(now), c.defect}, {s.Warning(), c.warning}} {
			if got, want := pair[0], pair[1]; !strings.HasPrefix(got, want) || (got == "") != (want == "") {
				t.Errorf("case %d: %q, want %q", n, got, want)
			}
		}
	}
}
