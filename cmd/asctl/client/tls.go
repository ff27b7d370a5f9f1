package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/asctl/as/internal/certs"
)

// TLSFiles are the files that a connection is secured with. In place of a name, each may be the text itself.
type TLSFiles struct {
	// Authority has the certificates of those who sign the servers' certificates. Empty: no TLS.
	Authority string
	// Certificate and Key identify the client. Both may be empty.
	Certificate, Key string
	// ServerName is the name in the servers' certificates. Empty: the host in the address.
	ServerName string
}

// Config reads the files. It returns nil if there is no authority.
func (f TLSFiles) Config() (*tls.Config, error) {
	if f.Authority == "" {
		if f.Certificate != "" || f.Key != "" || f.ServerName != "" {
			return nil, errors.New("--client-cert, --client-key and --tls-server-name need --ca-cert, which turns TLS on")
		}
		return nil, nil
	}
	content, err := readPEM(f.Authority)
	if err != nil {
		return nil, fmt.Errorf("--ca-cert: %w", err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13, ServerName: f.ServerName}
	if !config.RootCAs.AppendCertsFromPEM(certs.Normalize(content)) {
		if IsPEM(f.Authority) { // which may be a key, so it is not quoted
			return nil, errors.New("--ca-cert: the text does not contain a PEM certificate; does it have its line breaks?")
		}
		return nil, fmt.Errorf("--ca-cert: %s does not contain a PEM certificate", f.Authority)
	}
	if f.Certificate == "" && f.Key == "" {
		return config, nil
	}
	pair, err := f.pair()
	if err != nil {
		return nil, fmt.Errorf("--client-cert and --client-key: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}

func (f TLSFiles) pair() (tls.Certificate, error) {
	chain, chainErr := readPEM(f.Certificate)
	key, keyErr := readPEM(f.Key)
	if err := cmp.Or(chainErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return certs.ParsePair(chain, key)
}

// IsPEM reports whether a setting has the text of a certificate or key, as CI systems store it, and no file's name.
func IsPEM(value string) bool { return strings.Contains(value, "-----BEGIN ") }

func readPEM(value string) ([]byte, error) {
	if IsPEM(value) {
		return []byte(value), nil
	}
	return os.ReadFile(value)
}
