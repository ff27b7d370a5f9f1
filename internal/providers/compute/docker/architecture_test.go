package docker

import (
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestOnlyAForeignImageThatCannotBeExecutedIsAMismatch(t *testing.T) {
	tier.Real(t)
	foreign := map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	noCPU := string(executable(elf.EM_VAX, []byte{0}, 1)) // not even a host with emulators runs it
	for name, c := range map[string]struct {
		says, program string
		isMismatch    bool
	}{
		"foreign":     {foreign, noCPU, true},
		"mislabelled": {foreign, string(limitsProgram(runtime.GOARCH)), false}, // it runs, as under emulation
		"script":      {runtime.GOARCH, "echo no interpreter", false},
	} {
		t.Run(name, func(t *testing.T) {
			d := sharedDaemon(t)
			program := filepath.Join(t.TempDir(), "machine")
			orPanic(0, os.WriteFile(program, []byte(c.program), 0o600))
			orPanic(0, dockertest.LoadAs(t.Context(), d.Client, program, name, c.says))
			p, spec := newProvider(t, d), specOf(testInstance)
			spec.Image = name
			if image := orPanic(p.engines[testHost].findImage(t.Context(), name)); image.Architecture != c.says {
				t.Fatalf("the image says %s", image.Architecture)
			}
			launch(t, p, spec)
			m := waitStopped(t, p)
			reason := fmt.Sprintf("the image is for %s, but host h1 is %s", foreign, runtime.GOARCH)
			if m.WrongArchitecture != c.isMismatch || strings.HasPrefix(m.Message, reason) != c.isMismatch {
				t.Errorf("%+v", m)
			}
			if l := orPanic(p.List(t.Context(), testHost, "test")); l.Architecture != runtime.GOARCH {
				t.Errorf("the host is %q", l.Architecture)
			}
		})
	}
}

func TestAFailedPullSaysWhatHelps(t *testing.T) {
	tier.Real(t)
	const list = "application/vnd.docker.distribution.manifest.list.v2+json"
	d := sharedDaemon(t)
	registry := d.registry(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case strings.HasPrefix(r.URL.Path, "/v2/limited/"):
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = io.WriteString(w, `{"errors": [{"code": "TOOMANYREQUESTS", "message": "You have reached your limit."}]}`)
		case strings.HasPrefix(r.URL.Path, "/v2/foreign/"):
			w.Header().Set("Content-Type", list)
			_, _ = fmt.Fprintf(w, `{"schemaVersion": 2, "mediaType": %q, "manifests": [{"size": 1, "digest": "sha256:%064d",
				"mediaType": %q, "platform": {"os": "linux", "architecture": "s390x"}}]}`,
				list, 0, strings.Replace(list, "list.", "", 1))
		default:
			return true
		}
		return false
	})
	p, spec := newProvider(t, d), specOf(testInstance)
	p.engines[testHost].pull = pullMissing
	orPanic(p.List(t.Context(), testHost, "test"))

	spec.Image = registry + "/limited:v1"
	_, err := p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.Failed, "rate limit (log in to raise it: set imagePullSecret")

	spec.Image = registry + "/foreign:v1"
	_, err = p.Ensure(t.Context(), fence(1), spec)
	contracttest.WantError(t, err, providers.OutOfCapacity, "is not built for "+runtime.GOARCH)
	if !errors.Is(err, providers.ErrWrongArchitecture) {
		t.Errorf("%v has another cause", err)
	}
}
