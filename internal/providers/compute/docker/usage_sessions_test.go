package docker

import (
	"testing"
	"time"
)

func TestASessionHidesARiseOnlyForAQuarterOfAnHour(t *testing.T) {
	var o ownUse
	start := time.Unix(1e9, 0)
	for _, step := range []struct {
		minute     time.Duration
		used, want uint64
		hasSession bool
	}{
		{0, 100, 100, false}, {60, 100, 100, true}, {61, 500, 100, true}, {62, 90, 90, false},
		{90, 100, 100, true}, {91, 500, 100, true}, {104, 500, 100, true}, {106, 500, 500, true}, {107, 600, 600, false},
	} {
		got := o.hasRisenInSession(step.used, start.Add(step.minute*time.Minute), func() bool { return step.hasSession })
		if got != (step.used != step.want) {
			t.Errorf("%+v: in a session: %t", step, got)
		}
	}
}
