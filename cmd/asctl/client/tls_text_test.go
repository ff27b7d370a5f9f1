package client

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTheTextOfACertificateServesAsItsFile(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	config, err := TLSFiles{Authority: text, Certificate: text, Key: key}.Config()
	if err != nil {
		t.Fatal(err)
	}
	_, err = server.Certificate().Verify(x509.VerifyOptions{Roots: config.RootCAs})
	if err != nil || len(config.Certificates) != 1 {
		t.Errorf("%v, %d certificates of the client", err, len(config.Certificates))
	}
	line, err := TLSFiles{Authority: key + text + text}.AuthorityLine()
	if err != nil || strings.Contains(line, "\n") || strings.Contains(line, "KEY") || strings.Count(line, "BEGIN") != 2 {
		t.Errorf("as one line: %q, %v", line, err)
	}
	for _, lineBreak := range []string{" ", "", `\n`, "\r\n"} {
		joined := strings.NewReplacer("\n", lineBreak).Replace
		other, err := TLSFiles{Authority: line, Certificate: joined(text), Key: joined(key)}.Config()
		if err != nil || !other.RootCAs.Equal(config.RootCAs) {
			t.Errorf("with %q for line breaks: %v", lineBreak, err)
		}
	}
	if _, err := (TLSFiles{Authority: key}).Config(); err == nil || strings.Contains(err.Error(), "BEGIN") {
		t.Errorf("a key in the place of the authority: %v", err)
	}
}
