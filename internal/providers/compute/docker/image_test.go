package docker

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// cannedEngine is an engine without a network. It returns the status and the JSON body of each response.
type cannedEngine func(*http.Request) (status int, body any)

func (c cannedEngine) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := c(r)
	if status >= http.StatusBadRequest {
		body = map[string]any{"message": body}
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	err := json.NewEncoder(w).Encode(body)
	return w.Result(), err
}

func (c cannedEngine) withAPI(version string) *engine {
	e := &engine{host: testHost, pull: pullMissing}
	e.latest.Store(orPanic(client.New(client.WithHTTPClient(&http.Client{Transport: c}), client.WithAPIVersion(version))))
	return e
}

func TestTheNameOfAnImageDoesNotDecideWhyItsPullFailed(t *testing.T) {
	const (
		noManifest = "no matching manifest for linux/amd64 in the manifest list entries"
		missing    = `failed to resolve reference "IMAGE": IMAGE: not found`
	)
	digest := "@sha256:" + strings.Repeat("0", 64)
	for _, c := range []struct {
		image, says, want string
		cause             error
	}{
		{"r.test/api:2", noManifest, "is not built for", providers.ErrWrongArchitecture},
		{"r.test/platform:2", noManifest + ": no match for platform in manifest: not found", "is not built for", providers.ErrWrongArchitecture},
		{"r.test/platform/api:2", noManifest + ": " + missing, ":2: Error response from daemon: failed to resolve", nil},
		{"r.test/platform/api:2" + digest, noManifest + ": " + missing, "does not have it", errUnknownImage},
		{"r.test/forbidden-words:2", missing, ":2: Error response", nil},
		{"r.test/api:unauthorized", missing, ":unauthorized: Error response", nil},
		{"r.test/toomanyrequests:2", missing, ":2: Error response", nil},
		{"r.test/unauthorized:2", "unauthorized: wrong password", "denied (", nil},
		{"r.test/api:2", `Head "https://r.test/v2/api/manifests/2": 403 Forbidden`, "denied (", nil},
	} {
		e := cannedEngine(func(*http.Request) (int, any) {
			return http.StatusNotFound, strings.ReplaceAll(c.says, "IMAGE", c.image)
		}).withAPI("1.51")
		_, err := e.pullImage(t.Context(), providers.MachineSpec{Image: c.image}, 0)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.image, err, c.want)
		}
		if c.cause != nil && !errors.Is(err, c.cause) {
			t.Errorf("%s: %v, want the cause %q", c.image, err, c.cause)
		}
	}
}

func TestAnImageThatIsNotPushedYetIsMissing(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	spec := r.spec("api@1")
	spec.Image = strings.Replace(r.name, "remote:v1", "platform/api:2", 1)
	_, err := r.leader(t, pullMissing).Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.Failed, "pull "+spec.Image)
}
