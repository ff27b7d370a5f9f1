package note

import (
	"strings"
	"testing"
)

func TestAStoredNoteOfADegradedHostReadsRight(t *testing.T) {
	stored := Note(`["HOST_DEGRADED","h1",5,"no space left"]`)
	if got := stored.String(); !strings.HasPrefix(got, "on host h1, 5 launches in a row failed") {
		t.Error(got)
	}
}
