package web

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestLargeRepliesAreDecodedInTurnAndSmallOnesDoNotWait(t *testing.T) {
	const small, large = 1 << 10, 1 << 20
	poll := func(timeout time.Duration, sizes ...int) (end func(), err error) {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		ctx, end = StartPoll(ctx)
		for _, size := range sizes {
			var body []byte
			body, err = ReadBody(ctx, strings.NewReader(strings.Repeat(" ", size)), large)
			if err == nil && len(body) != size {
				t.Errorf("read %d of %d bytes", len(body), size)
			}
		}
		return end, err
	}
	endFirst, err := poll(time.Minute, large, large) // a client may repeat its request
	if err != nil {
		t.Fatal(err)
	}
	for range 10 { // a poll that gives up keeps no turn
		end, err := poll(time.Millisecond, large)
		end()
		if err == nil || !strings.Contains(err.Error(), "other large replies") {
			t.Fatalf("a second large reply got %v", err)
		}
	}
	if _, err := poll(time.Minute, small); err != nil {
		t.Errorf("a small reply got %v", err)
	}
	endFirst()
	end, err := poll(time.Minute, large)
	end()
	if err != nil {
		t.Errorf("the next large reply got %v", err)
	}
}
