package fsm

import (
	"testing"

	"github.com/asctl/as/test/tier"
)

// Each launch looks its address up and then adds it.
func TestALookupByAddressDoesNotMakeTheNextPutCopyTheIndex(t *testing.T) {
	tier.Long(t)
	l, groups := fleet(t, 1, 1000)
	l.do(func(tx *Tx) {
		n := 1000
		put := func() { n++; tx.PutInstance(typical(groups[0], n)) }
		find := func() {
			for range tx.InstancesAt("10.9.9.9") {
				t.Error("an instance has an address that none was given")
			}
		}
		apart := testing.AllocsPerRun(100, put) + testing.AllocsPerRun(100, find)
		if inTurn := testing.AllocsPerRun(100, func() { find(); put() }); inTurn > apart+3 {
			t.Errorf("a lookup and a put take %v allocations in turn, and %v apart", inTurn, apart)
		}
	})
}
