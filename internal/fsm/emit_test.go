package fsm

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/test/tier"
)

func TestEventsHoldSentencesUntilTheUpgradeIsFinalized(t *testing.T) {
	tier.Long(t)
	long := strings.Repeat("x", 900)
	for _, message := range []note.Note{
		note.MachineFinished("exit status 0"),
		note.KilledAtStop("10s"),
		note.MachineEnded(note.KilledAtLimit(64, note.OneProcess())),
		note.RelayFailed(long, long, long),
	} {
		l := newLeader(t)
		for _, level := range []int32{StateLevel - 1, StateLevel} {
			l.do(func(tx *Tx) {
				tx.RaiseStateLevel(level, "test")
				tx.Emit(autoscaling.Event{Type: autoscaling.EventInstanceStep, Message: message})
			})
		}
		events := slices.Collect(l.m.View().Events(0))
		if got := string(events[0].Message); got != message.String() {
			t.Errorf("beside older nodes, the event holds %s, want %s", got, message)
		}
		if got := events[1].Message; got != message {
			t.Errorf("after the upgrade, the event holds %s, want %s", string(got), string(message))
		}
	}
}
