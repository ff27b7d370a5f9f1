package secret

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/asctl/as/internal/trust/certs"
)

// ClientFiles are the files of a TLS connection to a server.
type ClientFiles struct {
	// Certificate of the authority that signed the server's certificate.
	CAFile string `json:"-" yaml:"ca-file,path"`
	// Certificate that the server knows the nodes by.
	CertFile string `json:"-" yaml:"cert-file,path"`
	// Key of the nodes' certificate.
	KeyFile string `json:"-" yaml:"key-file,path"`
}

// Complete reports whether there are all files that mutual TLS needs.
func (f ClientFiles) Complete() bool { return f.CAFile != "" && f.CertFile != "" && f.KeyFile != "" }

// ClientTLS returns the settings of a client that trusts the authority in a file, or the system's without one. It shows
// the certificate in the other files if there are any, and reads them again for each connection, since they may have
// been renewed. Errors begin with the key tls.
func ClientTLS(files ClientFiles) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if files.CAFile != "" {
		trusted, err := os.ReadFile(files.CAFile)
		if err != nil {
			return nil, fmt.Errorf("tls: ca-file: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(certs.Normalize(trusted)) {
			return nil, fmt.Errorf("tls: ca-file: %s has no certificate", files.CAFile)
		}
	}
	if files.CertFile != "" {
		if _, err := certs.LoadPair(files.CertFile, files.KeyFile); err != nil {
			return nil, fmt.Errorf("tls: %w", err)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := certs.LoadPair(files.CertFile, files.KeyFile)
			return &pair, err
		}
	}
	return config, nil
}
