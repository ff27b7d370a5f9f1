package pki

import (
	"crypto/x509"
	"fmt"
	"os"
	"time"
)

// Expiring returns a sentence for each certificate that has less than 30 days and a third of its life left.
func Expiring(where string, all []*x509.Certificate, now time.Time) (found []string) {
	for _, c := range all {
		if c.NotAfter.Sub(now) < min(30*24*time.Hour, c.NotAfter.Sub(c.NotBefore)/3) {
			end := c.NotAfter.UTC().Format(time.RFC3339)
			found = append(found, fmt.Sprintf("certificate %q %s is not valid after %s", c.Subject.CommonName, where, end))
		}
	}
	return found
}

// maxOwnCertificates tells a team's own file from a system's bundle, in which some unused authority always expires.
const maxOwnCertificates = 10

// ExpiringIn is Expiring for files. It skips those that cannot be read: their users report that.
func ExpiringIn(now time.Time, files ...string) (found []string) {
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
			continue
		}
		text, _ := os.ReadFile(file)
		if all, _ := ReadCertificates(text); len(all) <= maxOwnCertificates {
			found = append(found, Expiring("in "+file, all, now)...)
		}
	}
	return found
}
