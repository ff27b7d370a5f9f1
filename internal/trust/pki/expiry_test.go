package pki

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestShortLivedCertificatesAreReportedLater(t *testing.T) {
	now := time.Now().UTC()
	for _, c := range []struct{ life, left, want int }{{365, 31, 0}, {365, 29, 1}, {365, -1, 1}, {7, 3, 0}, {7, 2, 1}} {
		all := []*x509.Certificate{{NotBefore: now.AddDate(0, 0, c.left-c.life), NotAfter: now.AddDate(0, 0, c.left)}}
		if got := Expiring("in a file", all, now); len(got) != c.want {
			t.Errorf("%d of %d days left: %q", c.left, c.life, got)
		}
	}
}
