package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

func TestARollbackForTrafficNamesTheCommandForItsRequests(t *testing.T) {
	failures := note.RefreshErrors(9, 10, 0, 90)
	for cause, want := range map[note.Note]string{
		failures:                                              "web --status 5xx",
		note.RefreshKeepsSecret(failures, "db"):               "web --status 5xx",
		note.WatchErrors(9, 20, "proxy", 1, 300):              "proxy --status 5xx",
		note.RefreshLatency(time.Second, 12*time.Millisecond): "web --slower 12ms",
		note.RefreshClientErrors(100, 30, 0):                  "web --status 4xx",
		note.RefreshUnanswered(100, 30, 0):                    "web --slower 1s",
		note.RefreshNotApproved():                             "",
	} {
		g := webGroup()
		g.Refresh = &autoscaling.RefreshStatus{State: autoscaling.RefreshRolledBack, Cause: cause}
		f := &finder{Reader: newState(t).reader()}
		next := f.condition(g, autoscaling.Condition{Type: autoscaling.ConditionNotRolledOut}).Next
		_, rest, _ := strings.Cut(next, "`asctl group requests ")
		if got, _, _ := strings.Cut(rest, "`"); got != want {
			t.Errorf("%s: want the arguments %q in %q", cause, want, next)
		}
	}
}
