package note

import (
	"slices"
	"testing"
)

func TestFindLooksIntoValues(t *testing.T) {
	n := Missing(2, NextLaunch("2027-01-15T08:00:36Z", StepTimedOut("CHECK", 30, MachineEnded(`said "no"`))))
	for like, want := range map[Note][]Note{
		MachineEnded(""):         {`said "no"`},
		StepTimedOut("", "", ""): {"CHECK", "30", MachineEnded(`said "no"`)},
		MachineLost():            nil,
	} {
		if got, found := n.Find(like); !slices.Equal(got, want) || found != (want != nil) {
			t.Errorf("%s: got %q, %t, want %q", like, got, found, want)
		}
	}
	if _, found := MachineEnded(string(MachineLost())).Find(MachineLost()); found {
		t.Error("a text from outside was taken for a note")
	}
}
