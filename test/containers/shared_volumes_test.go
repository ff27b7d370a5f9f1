package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const sharers = `
kind: Configuration
metadata: {name: web}
spec: {provider: containers, image: app, env: {RELEASE: "%d"}, providerConfig: {volumes: ["uploads:/uploads"]}}
---
kind: Group
metadata: {name: web}
spec:
  {minSize: 2, maxSize: 4, configuration: web, sharedVolumes: [uploads],
   rollout: {onChange: refresh, checkpointDelay: 1s, bakeTime: 1s}}
---
kind: Configuration
metadata: {name: worker}
spec: {provider: containers, image: app, providerConfig: {volumes: ["uploads:/uploads"]}}
---
kind: Group
metadata: {name: worker}
spec: {minSize: 1, maxSize: 1, configuration: worker, sharedVolumes: [uploads], exclusive: true}
`

// TestGroupsShareAVolume takes over a volume that another program's container writes on the second of two engines.
func TestGroupsShareAVolume(t *testing.T) {
	tier.Soak(t, "projects")
	w := startHosts(t, "./testdata/app")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	providers := fmt.Sprintf(withAccessControl, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address)
	var err error
	w.Cluster, err = nodes.New(nodes.Options{
		Binary: binaries.Path(w, "asserver"), Dir: w.TempDir(), Size: 1,
		Providers: strings.Replace(providers, "auth-enabled: true", "", 1),
	})
	w.must(err)
	w.Cleanup(w.Stop)
	w.startNodes()
	w.awaitOutput("h2", "host", "list")
	w.awaitOutput("h1", "host", "list")

	w.sharersWaitForAStranger()
	w.sharersDeployAndScaleOnTheirHost()
	w.sharersMoveTogether()
}

func (w *world) applySharers(release int, flags ...string) string {
	file := filepath.Join(w.TempDir(), "sharers.yaml")
	w.must(os.WriteFile(file, fmt.Appendf(nil, sharers, release), 0o600))
	return w.asctl(append([]string{"apply", "-f", file}, flags...)...)
}

// wantSharersOn fails the test unless all instances serve on the host.
func (w *world) wantSharersOn(host string, webs int) {
	w.Helper()
	for _, i := range append(w.serving("web", webs), w.serving("worker", 1)...) {
		if i.Host != host {
			w.Fatalf("%s runs on %s, not on %s", i.Name, i.Host, host)
		}
	}
}

func (w *world) sharersWaitForAStranger() {
	engine := w.hosts["h2"].Client
	stranger, err := engine.ContainerCreate(w.Context(), client.ContainerCreateOptions{
		Name: "stranger", Config: &container.Config{Image: "app"},
		HostConfig: &container.HostConfig{Binds: []string{"uploads:/uploads"}},
	})
	w.must(err)
	_, err = engine.ContainerStart(w.Context(), stranger.ID, client.ContainerStartOptions{})
	w.must(err)
	if out := w.applySharers(1); strings.Contains(out, "writes volume") {
		w.Errorf("apply warns: %s", out)
	}
	for _, group := range []string{"web", "worker"} {
		w.awaitOutput("stranger writes volume uploads on host h2", "explain", "group", group, "--verbose")
	}
	w.awaitOutput("stranger writes volume uploads", "doctor")
	_, err = engine.ContainerStop(w.Context(), stranger.ID, client.ContainerStopOptions{})
	w.must(err)
	w.wantSharersOn("h2", 2)
}

func (w *world) sharersDeployAndScaleOnTheirHost() {
	w.asctl("host", "cordon", "containers/h2")
	out := w.applySharers(2, "--wait") + w.asctl("group", "update", "web", "--desired", "3", "--wait")
	if strings.Contains(out, "warning") {
		w.Errorf("a warning: %s", out)
	}
	w.wantSharersOn("h2", 3)
	w.awaitOutput("uploads=h2", "group", "describe", "web")
	w.awaitOutput("default/web,default/worker", "volume", "list")
	w.Log(w.asctl("group", "describe", "web"), w.asctl("volume", "list"))
}

func (w *world) sharersMoveTogether() {
	out, err := w.try("group", "release-volume", "web", "--yes")
	if err == nil || !strings.Contains(out, "(web, worker)") {
		w.Fatalf("a release while both groups run: %v: %s", err, out)
	}
	w.Log(out)
	for _, group := range []string{"web", "worker"} {
		w.asctl("group", "update", group, "--min", "0", "--desired", "0", "--wait")
	}
	w.asctl("group", "release-volume", "web", "--yes")
	w.applySharers(2, "--wait")
	w.wantSharersOn("h1", 2)

	w.asctl("group", "update", "web", "--shared-volume", "uploads", "--shared-volume", "cache")
	w.awaitOutput("uploads, cache", "group", "describe", "web")
	if out, err := w.try("group", "update", "web", "--shared-volume", "uploads:/uploads"); err == nil {
		w.Errorf("a mount is accepted as a name: %s", out)
	}
}
