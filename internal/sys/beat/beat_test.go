package beat_test

import (
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestLoopsWakeUpTogether(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		woke := map[time.Time]int{}
		var loops sync.WaitGroup
		for i := range 5 {
			loops.Go(func() {
				time.Sleep(time.Duration(i) * 37 * time.Millisecond) // they do not begin together
				for range 4 {
					<-beat.Next(250 * time.Millisecond)
					mu.Lock()
					woke[time.Now()]++
					mu.Unlock()
				}
			})
		}
		loops.Wait()
		if len(woke) != 4 {
			t.Errorf("5 loops woke up at %d instants in 4 intervals, want 4: %v", len(woke), woke)
		}
	})
}

func TestTimerThatEndsEarlyIsNotRepeated(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const interval = 250 * time.Millisecond
		time.Sleep(beat.Until(interval) - time.Millisecond)
		if left := beat.Until(interval); left != interval+time.Millisecond {
			t.Errorf("%s are left a millisecond before the beat, want those to the next one", left)
		}
	})
}
