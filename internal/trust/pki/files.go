package pki

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/asctl/as/internal/trust/certs"
)

const (
	certificateBlock = "CERTIFICATE"
	keyBlock         = "PRIVATE KEY"
)

// pairFiles returns the names of the files of a certificate and its key.
func pairFiles(dir, name string) (certificate, key string) {
	return filepath.Join(dir, name+".pem"), filepath.Join(dir, name+"-key.pem")
}

// writePair writes a certificate and its key to new files, and returns the name of the certificate's file. After an error
// neither exists.
func writePair(dir, name string, der []byte, key crypto.Signer) (string, error) {
	certFile, keyFile := pairFiles(dir, name)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return "", err
	}
	if err := writeNew(keyFile, 0o600, &pem.Block{Type: keyBlock, Bytes: private}); err != nil {
		return "", err
	}
	if err := writeNew(certFile, 0o644, &pem.Block{Type: certificateBlock, Bytes: der}); err != nil {
		return "", errors.Join(err, os.Remove(keyFile))
	}
	return certFile, nil
}

// writeNew writes a file that must not exist yet.
func writeNew(name string, mode fs.FileMode, block *pem.Block) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists already and is never replaced: move it away first, or choose another name", name)
	}
	if err != nil {
		return err
	}
	if err := errors.Join(pem.Encode(f, block), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}

// ReadCertificates returns the certificates in a PEM text, the first of which identifies its owner.
func ReadCertificates(text []byte) ([]*x509.Certificate, error) {
	var found []*x509.Certificate
	other := ""
	for block, rest := pem.Decode(certs.Normalize(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != certificateBlock {
			other = block.Type
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		found = append(found, c)
	}
	switch {
	case len(found) > 0:
		return found, nil
	case other != "":
		return nil, fmt.Errorf("it has a %s and no certificate", other)
	}
	return nil, errors.New("it has no certificate in PEM form")
}
