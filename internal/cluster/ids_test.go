package cluster

import (
	"math"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestInstanceIDsAscendFromARandomStart(t *testing.T) {
	tier.Long(t)
	ids := &RandomIDs{}
	first := ids.InstanceID()
	if len(first) != len("i-0123456789abcdef0") || autoscaling.InstanceUID(first) == "" {
		t.Errorf("%s is invalid", first)
	}
	if other := (&RandomIDs{}).InstanceID(); other[:8] == first[:8] {
		t.Errorf("%s and %s have the same start", first, other)
	}
	ids.rest = 1 // far from the end of the numbers
	for last := ids.InstanceID(); ids.rest < 1000*idDistance; {
		next := ids.InstanceID()
		if next <= last {
			t.Fatalf("%s follows %s", next, last)
		}
		last = next
	}
}

func TestInstanceIDsStartElsewhereAtTheEndOfTheNumbers(t *testing.T) {
	tier.Long(t)
	ids := &RandomIDs{rest: math.MaxUint64}
	if id := ids.InstanceID(); ids.rest < idDistance {
		t.Errorf("%s is near the beginning", id)
	}
}
