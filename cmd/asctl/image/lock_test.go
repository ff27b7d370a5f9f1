package image

import (
	"context"
	"testing"
)

func TestTheBuildsOfAProjectTakeTurns(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	waits := func(d Docker, project string) bool {
		ctx, giveUp := context.WithCancel(t.Context())
		defer giveUp()
		d.LockBuilds(ctx, project, giveUp)()
		return ctx.Err() != nil
	}
	var d Docker
	first := d.LockBuilds(t.Context(), "shop", func() { t.Fatal("the first build waits") })
	if waits(d, "blog") || waits(Docker{Environment: []string{"DOCKER_HOST=other"}}, "shop") {
		t.Error("a build waits for another project or engine")
	}
	second := d.LockBuilds(t.Context(), "shop", first)
	if !waits(d, "shop") {
		t.Error("a build runs beside one that has waited")
	}
	second()
	if waits(d, "shop") {
		t.Error("a build waits for one that has ended")
	}
}
