package heap

import (
	"testing"
	"time"
)

func TestASmallHeapGrowsLessUntilTheLastStreamHasStopped(t *testing.T) {
	last := &collection{time: time.Now(), live: 10 << 20}
	now := &collection{time: last.time.Add(time.Second), live: 10 << 20, allocated: 500 << 20}
	for _, stop := range []func(){StartStream(), StartStream()} {
		if growth := now.growthSince(last); growth != streamGrowth {
			t.Errorf("beside a stream, the heap may grow by %d MiB", growth>>20)
		}
		stop()
	}
	if growth := now.growthSince(last); growth != minGrowth {
		t.Errorf("after the streams, the heap may grow by %d MiB", growth>>20)
	}
}
