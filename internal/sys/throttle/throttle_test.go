package throttle_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/sys/throttle"
)

// slow takes a second for each write.
type slow struct{}

func (slow) Write(b []byte) (int, error) { time.Sleep(time.Second); return len(b), nil }

func TestWriterRestsThreeTimesAsLongAsTheCallerWorks(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		w, start := throttle.NewWriter(t.Context(), slow{}), time.Now()
		for range 2 {
			time.Sleep(10 * time.Second) // work
			if n, err := w.Write([]byte("piece")); n != 5 || err != nil {
				t.Error(n, err)
			}
		}
		if took := time.Since(start); took != 82*time.Second {
			t.Errorf("two pieces of 10 s, each written in 1 s, took %s", took)
		}
	})
}

func TestWriterFailsWhenItsContextEnds(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 11*time.Second)
		defer cancel()
		w := throttle.NewWriter(ctx, io.Discard)
		time.Sleep(10 * time.Second)
		if _, err := w.Write(nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}
