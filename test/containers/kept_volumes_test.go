package containers_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// fifthRelease keeps volumes on the engines, and has no record of them in its state.
const fifthRelease = "27722063f51c49643cc21685b7024e2537e2d7da"

const oneZone = `
providers:
  compute:
    containers:
      type: docker
      pull: never
      hosts:
        h1: {zone: a, endpoint: %s, address: %s}
        h2: {zone: a, endpoint: %s, address: %s}
`

// databases has the providerConfig of groups whose image declares /data/pg.
var databases = map[string]string{
	"plain": `{}`,
	"idle":  `{}`,
	"below": `{"volumes": ["pg:/data"]}`,
	"named": `{"volumes": ["rows:/data/pg"]}`,
}

// startOldDatabases runs the databases on h2, in a cluster of fifthRelease. Each has written its name.
func startOldDatabases(t *testing.T, size int) *world {
	w := startHosts(t, "./testdata/app")
	w.importBusyBox("db", "VOLUME /data/pg")
	w.release = binaries.Release(t, fifthRelease)
	w.startInOneZone(size)
	w.asctl("host", "cordon", "containers/h1")
	for group, config := range databases {
		w.createDatabase(group, config)
		w.asctl("instance", "exec", group, "--", "/busybox", "sh", "-c", "echo "+group+" >/data/pg/rows")
	}
	w.asctl("group", "set-desired", "idle", "0", "--wait")
	w.asctl("host", "uncordon", "containers/h1")
	return w
}

func (w *world) startInOneZone(size int) {
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	var err error
	w.Cluster, err = nodes.New(nodes.Options{
		Binary: w.program("asserver"), Dir: w.TempDir(), Size: size,
		Providers: fmt.Sprintf(oneZone, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address),
	})
	w.must(err)
	w.Cleanup(w.Stop)
	w.startNodes()
	for host := range w.hosts {
		w.awaitOutput("READY", "host", "get", "containers/"+host)
	}
}

func (w *world) createDatabase(group, config string) {
	w.asctl("configuration", "create", group, "--provider", "containers", "--image", "db", "--stop-timeout", "1s",
		"--provider-config", config, "--", "/busybox", "sleep", "1000")
	w.asctl("group", "create", group, "--configuration", group, "--exclusive", "--min", "0", "--max", "1",
		"--desired", "1", "--wait")
}

func (w *world) wantRows(group string) {
	w.Helper()
	host := w.serving(group, 1)[0].Host
	out, _ := w.try("instance", "exec", group, "--", "/busybox", "cat", "/data/pg/rows")
	if !strings.HasSuffix(out, group+"\n") {
		w.Errorf("%s runs on %s without its data: %s", group, host, out)
	}
}

// starts returns when each running container of an instance has started.
func (w *world) starts() map[string]string {
	starts := map[string]string{}
	options := client.ContainerListOptions{Filters: client.Filters{}.Add("label", "as.instance")}
	for _, h := range w.hosts {
		listed, err := h.Client.ContainerList(w.Context(), options)
		w.must(err)
		for _, c := range listed.Items {
			found, err := h.Client.ContainerInspect(w.Context(), c.ID, client.ContainerInspectOptions{})
			w.must(err)
			starts[c.ID] = found.Container.State.StartedAt
		}
	}
	return starts
}

func TestAnUpgradedClusterDoesNotDrainKeptVolumesAway(t *testing.T) {
	tier.Soak(t, "projects")
	w := startOldDatabases(t, 3)
	before := w.starts()
	w.upgradeNodes()

	// The drain does not wait until the leader has asked the engines.
	out, err := w.try("host", "drain", "containers/h2", "--wait", "--timeout", "10s")
	if err == nil {
		t.Errorf("the drain has ended: %s", out)
	}
	w.awaitOutput("volume move kept-plain-", "host", "get", "containers/h2", "-o", "json")
	w.awaitOutput("kept-idle-", "group", "get", "idle", "--jq", ".volumeHosts")
	t.Log(out, w.asctl("host", "describe", "containers/h2"), w.asctl("volume", "list"))
	if after := w.starts(); len(before) != 3 || !maps.Equal(before, after) {
		t.Errorf("the containers were %v, and are %v", before, after)
	}

	w.asctl("host", "uncordon", "containers/h2")
	w.asctl("group", "set-desired", "idle", "1", "--wait")
	for group := range databases {
		w.asctl("configuration", "update", group, "--env", "VERSION=2", "--provider-config", `{"volumes": []}`)
		w.asctl("group", "refresh", group, "--fast", "--wait")
		w.wantRows(group)
	}
}

// The old cluster ends as docs/providers/docker.md says. test/setup ends one with "cluster down".
func TestANewClusterOnTheOldHostsGetsTheKeptVolumes(t *testing.T) {
	tier.Soak(t, "projects")
	w := startOldDatabases(t, 1)
	cluster := strings.TrimSpace(w.asctl("cluster", "status", "--jq", ".clusterId"))
	w.Stop()
	engine := w.hosts["h2"].Client
	for id := range w.starts() {
		_, err := engine.ContainerRemove(w.Context(), id, client.ContainerRemoveOptions{Force: true})
		w.must(err)
	}
	_, err := engine.VolumeCreate(w.Context(), client.VolumeCreateOptions{
		Name: "as-ended-" + cluster, DriverOpts: map[string]string{"type": "tmpfs", "device": "tmpfs"},
		Labels: map[string]string{"as.mount.time": "", "as.mount.ended": cluster},
	})
	w.must(err)

	w.release = ""
	w.startInOneZone(1)
	for group, config := range databases {
		w.createDatabase(group, config)
		w.wantRows(group)
	}
}
