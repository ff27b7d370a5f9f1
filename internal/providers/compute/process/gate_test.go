package process

import (
	"context"
	"os"
	"testing"
	"time"
)

// A new leader launches nothing before its first listing, which includes a sweep.
func TestAListingDoesNotWaitForAFrozenEnsure(t *testing.T) {
	p := newNode(t, newDirectory(t))
	release, err := p.gate(t.Context(), testInstance)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if err := os.MkdirAll(p.paths.instance(testInstance), 0o700); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if _, err := p.List(ctx, "", "test"); err != nil || ctx.Err() != nil {
		t.Errorf("the listing: %v; its context: %v", err, ctx.Err())
	}
}
