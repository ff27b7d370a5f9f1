package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/asctl/as/internal/certs"
)

// TLSFiles are the files that a connection is secured with.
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
	content, err := os.ReadFile(f.Authority)
	if err != nil {
		return nil, fmt.Errorf("--ca-cert: %w", err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13, ServerName: f.ServerName}
	if !config.RootCAs.AppendCertsFromPEM(certs.Normalize(content)) {
		return nil, fmt.Errorf("--ca-cert: %s does not contain a PEM certificate", f.Authority)
	}
	if f.Certificate == "" && f.Key == "" {
		return config, nil
	}
	pair, err := certs.LoadPair(f.Certificate, f.Key)
	if err != nil {
		return nil, fmt.Errorf("--client-cert and --client-key: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}
