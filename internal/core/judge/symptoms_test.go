package judge

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

func TestOnlyAProgramThatHasRunCanLackConnections(t *testing.T) {
	ofInstance := func(reason any) note.Note { return note.RefreshInstanceFailed("i-1", reason) }
	for cause, want := range map[note.Note]bool{
		ofInstance(note.MachineEnded("exit status 1")):                          true,
		ofInstance(note.StepTimedOut(autoscaling.StepCheck, "10m", "")):         true,
		note.RefreshInstancesFailed(2, 3, ofInstance(note.ProbesFailed(3, ""))): true,
		note.RefreshErrors(9, 10, 0, 10):                                        true,
		note.RefreshUnanswered(90, 10, 0):                                       true,
		note.WatchErrors(9, 10, "proxy", 0, 10):                                 true,

		ofInstance("pull access denied"):                                 false,
		ofInstance(note.StepTimedOut(autoscaling.StepCreate, "10m", "")): false,
		note.ImageRefused("no such image"):                               false,
		note.RefreshNotApproved():                                        false,
	} {
		if got := mayFollowFromConnections(cause); got != want {
			t.Errorf("%s: %t, want %t", cause, got, want)
		}
	}
}
