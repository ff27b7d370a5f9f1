package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const withAccessControl = `
auth-enabled: true
providers:
  compute:
    containers:
      type: docker
      hosts:
        h1: {zone: a, endpoint: %s, address: %s}
        h2: {zone: a, endpoint: %s, address: %s}
`

// TestLaunchesAskTheEnginesAboutVolumes runs groups with volumes on two engines, as an administrator unless it says
// otherwise.
func TestLaunchesAskTheEnginesAboutVolumes(t *testing.T) {
	tier.Soak(t, "containers")
	w := startHosts(t, "./testdata/app")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	var err error
	w.Cluster, err = nodes.New(nodes.Options{
		Binary: binaries.Path(w, "asserver"), Dir: w.TempDir(), Size: 1,
		Providers: fmt.Sprintf(withAccessControl, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address),
	})
	w.must(err)
	w.Cleanup(w.Stop)
	w.startNodes()
	secret := filepath.Join(w.Nodes[0].Data, "bootstrap-token")
	w.Setenv("AS_TOKEN", w.token("auth", "bootstrap", "--secret-file", secret))
	w.awaitOutput("h2", "host", "list")
	w.awaitOutput("h1", "host", "list")

	w.exclusiveGroupFindsItsData()
	w.unknownImageStopsNothing()
	w.labelGivesNoTenantTheVolume()
	w.restoredGroupWaitsForTheWriter()
}

func (w *world) token(args ...string) string {
	return strings.Trim(w.asctl(append(args, "-o", "json", "--jq", ".token")...), "\"\n")
}

// manifest returns a file with a group that mounts the volume data.
func (w *world) manifest(id, configuration, group string) string {
	file := filepath.Join(w.TempDir(), id+".yaml")
	text := fmt.Sprintf(`kind: Configuration
metadata: {name: %s}
spec: {provider: containers, providerConfig: {volumes: ["data:/data"]}, %s}
---
kind: Group
metadata: {name: %[1]s}
spec: {maxSize: 1, configuration: %[1]s, rollout: {onChange: refresh}, %[3]s}
`, id, configuration, group)
	w.must(os.WriteFile(file, []byte(text), 0o600))
	return file
}

// wantWriter fails the test unless the instance's container is the only one with the volume data, on both hosts.
func (w *world) wantWriter(want instance) {
	w.Helper()
	var found []string
	for _, h := range w.hosts {
		options := client.ContainerListOptions{Filters: client.Filters{}.Add("volume", "data")}
		listed, err := h.Client.ContainerList(w.Context(), options)
		w.must(err)
		for _, c := range listed.Items {
			found = append(found, c.Names[0])
		}
	}
	if len(found) != 1 || !strings.Contains(found[0], want.id()) {
		w.Fatalf("the volume is mounted by %v, not only by %s", found, want.id())
	}
}

const serves = "minSize: 1, exclusive: true"

func (w *world) exclusiveGroupFindsItsData() {
	w.asctl("host", "cordon", "containers/h1")
	w.asctl("apply", "--wait", "-f", w.manifest("db", "image: app", "minSize: 1"))
	w.asctl("host", "uncordon", "containers/h1")
	w.asctl("group", "delete", "db", "--force", "--yes", "--wait") // otherwise its last instance tells the host
	w.asctl("apply", "--wait", "-f", w.manifest("db", "image: app", serves))
	if db := w.serving("db", 1)[0]; db.Host != "h2" {
		w.Fatalf("it runs on %s, and its data is on h2", db.Host)
	}
	w.awaitOutput("which has its volumes", "instance", "describe", "db/"+w.serving("db", 1)[0].id())
}

func (w *world) unknownImageStopsNothing() {
	db := w.serving("db", 1)[0]
	out, err := w.try("apply", "--wait", "-f", w.manifest("db", "image: localhost:1/unknown", serves))
	if err == nil || !strings.Contains(out, "the instance was not stopped") {
		w.Fatalf("%v: %s", err, out)
	}
	w.Log(out)
	w.asctl("apply", "--wait", "-f", w.manifest("db", "image: app", serves))
	w.wantWriter(db)
}

func (w *world) labelGivesNoTenantTheVolume() {
	w.asctl("namespace", "create", "other")
	editor := filepath.Join(w.TempDir(), "token")
	token := w.token("token", "create", "--description", "tenant", "--grant", "editor@other")
	w.must(os.WriteFile(editor, []byte(token), 0o600))
	file := w.manifest("app", "image: app, hostSelector: {disk: ssd}", "minSize: 1")
	w.asctl("--token-file", editor, "-n", "other", "apply", "-f", file)
	w.asctl("host", "update", "containers/h2", "--label", "disk=ssd")
	w.awaitOutput("belongs to a group that has not shared it", "--token-file", editor, "-n", "other", "doctor")
	w.wantWriter(w.serving("db", 1)[0])
	w.asctl("-n", "other", "group", "delete", "app", "--force", "--yes", "--wait")
}

func (w *world) restoredGroupWaitsForTheWriter() {
	backup := filepath.Join(w.TempDir(), "as.snapshot")
	w.asctl("snapshot", "save", backup)
	w.asctl("group", "delete", "db", "--force", "--yes", "--wait")
	w.asctl("apply", "--wait", "-f", w.manifest("cache", "image: app", serves))
	cache := w.serving("cache", 1)[0]
	w.asctl("snapshot", "restore", backup, "--yes")
	w.asctl("cluster", "confirm-restore", "--adopt", "--yes")
	const why = "writes volume data on host h2"
	w.awaitOutput(why, "explain", "group", "db", "--verbose")
	w.awaitOutput(why, "doctor")
	w.awaitOutput(why, "apply", "--wait", "--timeout", "3s", "-f", w.manifest("db", "image: app", serves))
	w.wantWriter(cache)
	_, err := w.hosts["h2"].Client.ContainerStop(w.Context(), cache.MachineID, client.ContainerStopOptions{})
	w.must(err)
	w.wantWriter(w.serving("db", 1)[0])
}
