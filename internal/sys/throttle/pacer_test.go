package throttle

import (
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/sys/bubble"
)

func TestTransfersRestTogetherAsLongAsNapsAreLate(t *testing.T) {
	const transfers = 4
	for delay, perPiece := range map[time.Duration]time.Duration{
		0:                       time.Millisecond,
		500 * time.Microsecond:  1500 * time.Microsecond,
		1500 * time.Microsecond: 14500 * time.Microsecond,
		time.Second:             1051 * time.Millisecond,
	} {
		bubble.Test(t, func(t *testing.T) {
			p := NewPacer()
			p.sleep = func(d time.Duration) { time.Sleep(d + delay) }
			start := time.Now()
			var all sync.WaitGroup
			for range transfers {
				all.Go(func() {
					for range 8 {
						p.Pass(piece / 8)
					}
				})
			}
			all.Wait()
			if took := time.Since(start); took != transfers*perPiece {
				t.Errorf("with naps that are %s late, %d pieces took %s", delay, transfers, took)
			}
		})
	}
}
