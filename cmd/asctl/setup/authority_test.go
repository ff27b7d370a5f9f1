package setup

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/trust/pki"
)

// wantLasting checks which hosts have a certificate that is still valid in two years.
func (w *world) wantLasting(want ...bool) {
	w.t.Helper()
	for i, isLasting := range want {
		end := pki.ReadBundle([]byte(w.host(i + 1).files["node.pem"]))[0].NotAfter
		if end.After(time.Now().AddDate(2, 0, 0)) != isLasting {
			w.t.Errorf("the certificate of host %d ends at %s", i+1, end)
		}
	}
}

func TestOnlyTheCertificatesOfNodesLastAsLongAsTheAuthority(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		w.wantLasting(true, true, true)
		if end := bundleIn(w.dir().path(adminFile))[0].NotAfter; end.After(time.Now().AddDate(1, 0, 0)) {
			t.Errorf("the administrator's certificate ends at %s", end)
		}
	})
}

func TestCertificatesKeepTheirYearUntilARunUpgradesAllNodes(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.mustUp()
		w.runOlderRelease()
		for i := 1; i <= 3; i++ {
			delete(w.host(i).files, "node.pem")
		}
		w.line(1)
		w.mustUp()
		w.wantLasting(false)
		w.line(3)
		w.mustUp()
		w.wantLasting(true, true, true)
		w.checkComplete()
	})
}
