package server

import (
	"context"
	"strings"
	"testing"

	"github.com/asctl/as/internal/sys/bubble"
)

func TestANodeStopsAlthoughAPartHangs(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r, stopped := newRunner(), false
		r.start("good", func(ctx context.Context) error { <-ctx.Done(); stopped = true; return nil })
		r.start("hung", func(context.Context) error { <-t.Context().Done(); return nil })
		if err := r.stopAll(); err == nil || !strings.Contains(err.Error(), "hung did not stop") || !stopped {
			t.Errorf("%v; the other part has stopped: %t", err, stopped)
		}
	})
}
