package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/trust/certs"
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
			return nil, errors.New("--ca-cert: the text does not contain a PEM certificate")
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
		return restoreLines(value), nil
	}
	return os.ReadFile(value)
}

// boundary matches the first or last line of a PEM block, with the space around it.
var boundary = regexp.MustCompile(`\s*(-----(?:BEGIN|END) [A-Z0-9 ]+-----)\s*`)

// restoreLines repairs PEM text that is on one line, since many CI systems allow no line breaks in a variable. Spaces
// within the data do no harm.
func restoreLines(text string) []byte {
	text = strings.ReplaceAll(text, `\n`, "\n")
	return []byte(boundary.ReplaceAllString(text, "\n$1\n"))
}

// AuthorityLine returns the certificates of the authority as one line, which Authority accepts. It leaves out all else
// that their file has, such as a key.
func (f TLSFiles) AuthorityLine() (string, error) {
	content, err := readPEM(f.Authority)
	if err != nil {
		return "", fmt.Errorf("--ca-cert: %w", err)
	}
	var words []string
	for block, rest := pem.Decode(certs.Normalize(content)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			data := base64.StdEncoding.EncodeToString(block.Bytes)
			words = append(words, "-----BEGIN CERTIFICATE-----", data, "-----END CERTIFICATE-----")
		}
	}
	if words == nil {
		return "", errors.New("--ca-cert: it has no PEM certificate any more; give a file, not a pipe")
	}
	return strings.Join(words, " "), nil
}
