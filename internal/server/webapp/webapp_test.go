package webapp

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestWorkEndsWhenTheClientLeaves(t *testing.T) {
	if err := burn(t.Context(), time.Millisecond); err != nil {
		t.Errorf("with a client: %v", err)
	}
	ctx, leave := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, leave)
	if err := burn(ctx, time.Minute); !errors.Is(err, context.Canceled) {
		t.Errorf("without a client: %v", err)
	}
}
