package explain

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestANewCertificateIsPendingUntilFollowersHaveIt(t *testing.T) {
	w, issued := controltest.New(), autoscaling.TimeOf(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	w.Write(func(tx *fsm.Tx) { tx.PutCertificate(&autoscaling.Certificate{ID: "shop.test", IssueTime: issued}) })
	for age, want := range map[time.Duration]string{100 * time.Millisecond: "CERTIFICATE_PENDING", time.Second: ""} {
		if got := orderFinding(w.Machine.View().Reader, "shop.test", false, issued.Add(age)); got.Kind != want {
			t.Errorf("after %s: %+v", age, got)
		}
	}
}
