package intake

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/sys/bubble"
)

func TestLargeRequestsWaitForMemoryAndSmallOnesPass(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		m := NewMemory()
		reserve := func(n int64, want bool) func() {
			t.Helper()
			release, ok := m.Reserve(t.Context(), n)
			if ok != want {
				t.Fatalf("%d bytes: reserved %t, want %t", n, ok, want)
			}
			return release
		}
		var release func()
		for range decodedBudget / MaxDecoded {
			release = reserve(1<<40, true)
		}
		reserve(smallDecoded+1, false)
		reserve(smallDecoded, true)
		time.AfterFunc(time.Second, release)
		reserve(MaxDecoded, true)
	})
}
