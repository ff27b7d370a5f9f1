package hostplan

import (
	"math/bits"

	"github.com/asctl/as/internal/autoscaling"
)

// space is CPU, memory, and the smaller of both at 2 MiB for each thousandth of a core. The third rules out a range of
// bins in which some have only CPU left and the others only memory.
type space struct{ cpu, memory, both int64 }

func spaceOf(r autoscaling.Resources) space {
	return space{r.CPUMillis, r.MemoryMiB, min(2*r.CPUMillis, r.MemoryMiB)}
}

// index is a binary tree whose leaves are the bins. Node n has the children 2n and 2n+1, and the most free space below.
type index []space

func (x index) leaves() int { return len(x) / 2 }

func (x index) set(position int, free autoscaling.Resources) {
	n := x.leaves() + position
	x[n] = spaceOf(free)
	for n /= 2; n > 0; n /= 2 {
		left, right := x[2*n], x[2*n+1]
		most := space{max(left.cpu, right.cpu), max(left.memory, right.memory), max(left.both, right.both)}
		if x[n] == most {
			return
		}
		x[n] = most
	}
}

// find returns the first position, not before from, that has the space; if there is none, the number of leaves.
func (x index) find(from int, need space) int {
	if from >= x.leaves() {
		return x.leaves()
	}
	n := x.leaves() + from
	n >>= bits.TrailingZeros(uint(n)) // the largest subtree that starts there
	for {                             // each turn goes down or to the right
		mayHold := x[n].cpu >= need.cpu && x[n].memory >= need.memory && x[n].both >= need.both
		switch {
		case mayHold && n >= x.leaves():
			return n - x.leaves()
		case mayHold:
			n *= 2
		default:
			if n = (n + 1) >> bits.TrailingZeros(uint(n+1)); n == 1 {
				return x.leaves()
			}
		}
	}
}
