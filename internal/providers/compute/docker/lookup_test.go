package docker

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestDockerHubIsAskedAboutATagOnceInMinutes(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		requests := 0
		latest := "sha256:a"
		hub := cannedEngine(func(r *http.Request) (int, any) {
			if !strings.Contains(r.URL.Path, "/distribution/") {
				return http.StatusNotFound, "no such image"
			}
			requests++
			if latest == "" {
				return http.StatusInternalServerError, "connection refused"
			}
			return http.StatusOK, map[string]any{"Descriptor": map[string]string{"digest": latest}}
		})
		p := &Provider{engines: map[string]*engine{"h1": hub.withAPI("1.44"), "h2": hub.withAPI("1.44")}}
		spec := providers.MachineSpec{Image: "postgres:16", ImageDigest: latest}
		check := func(step, host string, wantMoved bool, wantRequests int) {
			t.Helper()
			requests = 0
			if moved, err := p.TagHasMoved(t.Context(), host, spec); moved != wantMoved || requests != wantRequests {
				t.Errorf("%s: moved %t after %d requests, error %v", step, moved, requests, err)
			}
		}
		check("at first", "h1", false, 1)
		time.Sleep(9 * time.Minute)
		spec.Image = "docker.io/library/postgres:16"
		check("another group and host", "h2", false, 0)
		latest = "sha256:b"
		time.Sleep(time.Minute)
		check("after a push", "h1", true, 1)
		latest = "sha256:c"
		spec.ImageDigest = latest
		check("after the deploy of a later push", "h1", false, 1)
		spec.PullSecret = &providers.Secret{Value: "user:password"}
		latest = ""
		check("another login", "h1", false, 1)
		latest = "sha256:d"
		check("after a failure", "h2", true, 1)
		spec.Image = "r.test/postgres:16"
		check("another registry", "h1", true, 1)
		check("that registry again", "h1", true, 1)
	})
}
