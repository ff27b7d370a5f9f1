package cluster_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

var writeReleasedData = flag.Bool("write-released-data", false,
	"let the releases write the archives that testdata/releases lacks")

// releasedData is what a node has stored. Its archive has the data directory, the master key, the machines of the
// provider sim, a snapshot file if the release can save one, and a dataRecord.
type releasedData struct {
	writer *release
	// successor has run the node afterwards, and has left the state at the writer's level. It may be nil.
	successor *release
}

// dataRecord says what the data must contain.
type dataRecord struct {
	// Responses has what the release has answered, by the path of the REST API.
	Responses map[string]any
	// Token is the text of a token, or empty if the release has none.
	Token string
	// Layers has the names of the files in the store of images.
	Layers []string
}

const (
	recordFile     = "record.json"
	snapshotFile   = "saved.snapshot"
	releasedSecret = "value of the secret"
)

func (d releasedData) name() string {
	if d.successor == nil {
		return d.writer.commit[:8]
	}
	return d.writer.commit[:8] + "-run-by-" + d.successor.commit[:8]
}

// providers returns the settings of the node, with further lines below "compute".
func (d releasedData) providers(compute string) string {
	if d.writer.level < 3 {
		return simProviders(0) + compute
	}
	return simProviders(0) + compute + builtinPool
}

// TestDataOfEachReleaseOpens opens the data directory and the snapshot file of each release with this version. In soak,
// the releases write them anew, with what is too large or too short-lived to commit: a snapshot of Raft, and activities.
func TestDataOfEachReleaseOpens(t *testing.T) {
	tier.Real(t, "upgrades")
	t.Parallel()
	all := []releasedData{{writer: firstRelease}, {writer: fifthRelease, successor: eighthRelease}}
	for _, r := range rollingReleases {
		all = append(all, releasedData{writer: r})
	}
	for _, d := range all {
		t.Run(d.name(), func(t *testing.T) {
			t.Parallel()
			archive := filepath.Join("testdata", "releases", d.name()+".tar.zst")
			if tier.In("upgrades") {
				archive = filepath.Join(t.TempDir(), "data.tar.zst")
				d.write(t, archive, true)
			}
			if _, err := os.Stat(archive); err != nil && *writeReleasedData {
				d.write(t, archive, false)
			}
			d.open(t, archive)
		})
	}
}

func (d releasedData) open(t *testing.T, archive string) {
	const processes = "    local: {type: process, directory: {{.Shared}}/instances}\n"
	o := nodes.Options{Dir: t.TempDir(), Size: 1, Providers: d.providers(processes)}
	if err := unpack(archive, o.Dir); err != nil {
		t.Fatalf("%v; -write-released-data writes the archive of a new release", err)
	}
	var record dataRecord
	text, err := os.ReadFile(filepath.Join(o.Dir, recordFile))
	if err := errors.Join(err, json.Unmarshal(text, &record), o.UseCertificates()); err != nil {
		t.Fatal(err)
	}
	w := start(t, o)
	w.useAdminCertificate()
	n := w.Nodes[0]
	w.wantRecorded("after the migration", record)
	w.wantSnapshotBeforeMigration(n)

	n.Stop()
	w.restart()
	w.wantRecorded("after a restart", record)

	if d.writer != firstRelease {
		w.expectDone("group", "update", "web", "--max", "20")
		w.restore(filepath.Join(w.Dir, snapshotFile), "--adopt")
		w.wantRecorded("after the restore", record)
	}
	if d.writer.level >= 2 {
		w.wantSecretInAnInstance()
	}
	if d.writer.level >= 5 {
		out, _ := w.asctl("image", "push", "--archive", w.file("image.tar", string(releasedImage())))
		if !strings.Contains(out, "the cluster has all layers") {
			t.Errorf("a second push of the image: %s", out)
		}
	}
}

func (w *world) wantRecorded(when string, record dataRecord) {
	w.Helper()
	n := w.Nodes[0]
	w.statusHas(n, fmt.Sprintf("state level %d (", fsm.StateLevel))
	w.awaitSettled("web", 3)
	for _, path := range slices.Sorted(maps.Keys(record.Responses)) {
		for _, difference := range differences(path, w.response(path), record.Responses[path]) {
			w.Errorf("%s: %s", when, difference)
		}
	}
	if got := layerNames(n); !slices.Equal(got, record.Layers) {
		w.Errorf("%s: the layers are %q, want %q", when, got, record.Layers)
	}
	if record.Token == "" {
		return
	}
	defer w.useAdminCertificate()
	w.env = []string{"AS_CACERT=" + filepath.Join(w.Dir, "pki", "ca.pem"), "AS_TOKEN=" + record.Token}
	if out, code := w.asctl("auth", "whoami"); code != 0 || !strings.Contains(out, "viewer@default") {
		w.Errorf("%s: whoami with the token: exit code %d: %s", when, code, out)
	}
}

func (w *world) response(path string) (body any) {
	w.Helper()
	w.eventually("GET "+path, func() error { return w.Nodes[0].Get(w.Context(), path, &body) })
	return body
}

func layerNames(n *nodes.Node) (names []string) {
	for _, file := range storedLayers(n, "[0-9a-f]*") {
		names = append(names, filepath.Base(file))
	}
	return names
}

// passingKeys are those of a response whose values change as time passes.
var passingKeys = []string{"conditions", "status", "stateReason", "cooldownUntil", "warmUntil", "etag"}

// differences returns where the JSON value got lacks something of want. Its objects may have further keys.
func differences(path string, got, want any) (found []string) {
	switch want := want.(type) {
	case map[string]any:
		object, _ := got.(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(want)) {
			if !slices.Contains(passingKeys, key) {
				found = append(found, differences(path+"."+key, object[key], want[key])...)
			}
		}
		return found
	case []any:
		list, _ := got.([]any)
		if len(list) != len(want) {
			break
		}
		for i := range want {
			found = append(found, differences(fmt.Sprintf("%s[%d]", path, i), list[i], want[i])...)
		}
		return found
	}
	if reflect.DeepEqual(got, want) {
		return nil
	}
	return []string{fmt.Sprintf("%s is %v, want %v", path, got, want)}
}

// snapshotBeforeMigration returns the path of the file that a node writes before it migrates the state.
func snapshotBeforeMigration(n *nodes.Node) string {
	return filepath.Join(n.Data, fmt.Sprintf("before-level-%d.snapshot", fsm.StateLevel))
}

func (w *world) wantSnapshotBeforeMigration(n *nodes.Node) {
	w.Helper()
	info, err := os.Stat(snapshotBeforeMigration(n))
	if err != nil {
		w.Fatal(err)
	}
	if info.Mode().Perm() != 0o600 {
		w.Errorf("%s has the mode %s", info.Name(), info.Mode())
	}
	w.expectDone("snapshot", "inspect", snapshotBeforeMigration(n))
}

func (w *world) wantSecretInAnInstance() {
	w.Helper()
	seen := filepath.Join(w.Dir, "seen")
	w.expectDone("apply", "-f", w.file("reader.yaml", `
kind: Configuration
metadata: {name: reader}
spec: {provider: local, secretEnv: {KEY: key}, command: [sh, -c, 'printf %s "$KEY" >$0; exec sleep 600', `+seen+`]}
---
kind: Group
metadata: {name: reader}
spec: {minSize: 1, maxSize: 1, configuration: reader}
`))
	w.eventually("an instance has the secret", func() error {
		got, _ := os.ReadFile(seen)
		return errorIf(string(got) != releasedSecret, string(got))
	})
}
