package docker

import (
	"net/http"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
)

func TestTheImageIsNotBlamedForARelayThatWasKilled(t *testing.T) {
	for want, state := range map[string]container.State{
		"relay-image":     {ExitCode: 127},
		"was killed,":     {ExitCode: 137},
		"lack of memory,": {ExitCode: 137, OOMKilled: true},
	} {
		e := cannedEngine(func(r *http.Request) (int, any) {
			if strings.HasSuffix(r.URL.Path, "/logs") {
				return http.StatusNotFound, "no log"
			}
			return http.StatusOK, container.InspectResponse{
				ID: "id", State: &state, Config: &container.Config{}, HostConfig: &container.HostConfig{},
			}
		}).withAPI("1.41")
		got := e.unlessRelayExited(t.Context(), "id", relay{name: "db"}, nil).Error()
		blamesImage := strings.Contains(got, "relay-image")
		if !strings.Contains(got, want) || blamesImage != (want == "relay-image") {
			t.Errorf("status %d: %s", state.ExitCode, got)
		}
	}
}
