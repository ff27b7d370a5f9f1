package plan_test

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

// By its type, a rented host takes four of these containers.
func TestARentedHostHasNoMoreMemoryThanItsEngine(t *testing.T) {
	tier.Long(t)
	for engineMiB, want := range map[int64]string{
		64000: "web 4/4, hosts [4], bought 1",
		4000:  "web 4/4, hosts [2 2], bought 2",
		1000:  "web 0/4, machines [], bought 1",
	} {
		w := newHostWorld(t, 1)
		w.engineMiB = engineMiB
		w.play("hosts; web n=4 cpu=1 memory=1700; 3h; ? " + want)
	}
}
