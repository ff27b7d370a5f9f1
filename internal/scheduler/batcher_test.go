package scheduler

import (
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestBatcherKeepsNoItemThatWasTaken(t *testing.T) {
	tier.Long(t)
	b := newBatcher[*[32]byte](nil, "", nil, nil)
	var items []weak.Pointer[[32]byte]
	for range 3 * maxFacts {
		item := new([32]byte)
		items = append(items, weak.Make(item))
		b.put(item)
	}
	for len(b.take()) > 0 {
	}
	runtime.GC()
	for n, item := range items {
		if item.Value() != nil {
			t.Fatalf("item %d is still in memory", n)
		}
	}
	runtime.KeepAlive(b)
}

func TestSlowFactsAreWrittenInSeveralFunctions(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		term := newTerm(f.scheduler, providers.Fence{})
		var written, want []int
		facts := make([]fact, 20)
		for n := range facts {
			want = append(want, n)
			facts[n].apply = func(*fsm.Tx) {
				time.Sleep(longestReport / 2)
				written = append(written, n)
			}
		}
		before := f.calls
		term.reporter.write(t.Context(), facts)
		if calls := f.calls - before; !slices.Equal(written, want) || calls != 10 {
			t.Errorf("%d functions wrote %v", calls, written)
		}
	})
}
