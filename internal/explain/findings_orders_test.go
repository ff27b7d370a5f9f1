package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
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

func TestOnlyAFailedValidationPointsToPort80(t *testing.T) {
	for failure, want := range map[autoscaling.OrderFailure]bool{
		{Message: "NXDOMAIN", Rejections: 1}:                             true,
		{Message: "the authority has not finished the order", Errors: 1}: false,
	} {
		w := controltest.New()
		w.Write(func(tx *fsm.Tx) { tx.PutCertificate(&autoscaling.Certificate{ID: "shop.test", Failure: failure}) })
		if got := orderFinding(w.Machine.View().Reader, "shop.test", true, w.Now); strings.Contains(got.Next, "port 80") != want {
			t.Errorf("%+v", got)
		}
	}
}
