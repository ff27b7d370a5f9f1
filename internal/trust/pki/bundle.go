package pki

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
)

// Bundle is the certificates of a PEM file, in their order.
type Bundle []*x509.Certificate

// ReadBundle returns the certificates in a text. One that cannot be read has none.
func ReadBundle(text []byte) Bundle {
	found, _ := ReadCertificates(text)
	return found
}

// PEM returns the bundle as the content of a file.
func (b Bundle) PEM() []byte {
	var text []byte
	for _, c := range b {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: c.Raw})...)
	}
	return text
}

// Has reports whether the certificate is in the bundle.
func (b Bundle) Has(c *x509.Certificate) bool { return slices.ContainsFunc(b, c.Equal) }

// Overlaps reports whether the bundles have a certificate in common.
func (b Bundle) Overlaps(other Bundle) bool { return slices.ContainsFunc(other, b.Has) }

// Without returns a copy that lacks the certificates.
func (b Bundle) Without(unwanted ...*x509.Certificate) Bundle {
	return slices.DeleteFunc(slices.Clone(b), Bundle(unwanted).Has)
}

// HasSigned reports whether an authority of the bundle has signed a certificate of the chain. It tells where a
// certificate comes from, and not that it is valid.
func (b Bundle) HasSigned(chain Bundle) bool {
	for _, authority := range b {
		for _, c := range chain {
			if c.CheckSignatureFrom(authority) == nil {
				return true
			}
		}
	}
	return false
}
