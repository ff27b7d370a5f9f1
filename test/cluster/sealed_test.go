package cluster_test

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestASecretIsOnlyInItsInstances plants a secret, launches instances with it through changes of the leader, the state
// and the keys, and then searches everything that AS has written or shown.
func TestASecretIsOnlyInItsInstances(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	dir, envOf := t.TempDir(), map[string][]string{}
	settings := strings.Replace(processProviders(), "  compute:\n", "  compute:\n    sim: {type: sim, directory: {{.Shared}}/sim}\n", 1)
	w := start(t, nodes.Options{Dir: dir, Providers: settings, LogLevel: "debug", EnvOf: func(id string) []string {
		return append(envOf[id], "ASSERVER_AUDIT_FILE="+filepath.Join(dir, id, "audit.jsonl"))
	}})
	planted, keyFile := "planted "+rand.Text(), nodes.MasterKeyFile(w.Dir)
	valueFile := filepath.Join(t.TempDir(), "value")
	oldKey, err := os.ReadFile(keyFile)
	if err = errors.Join(err, os.WriteFile(valueFile, []byte(planted), 0o600)); err != nil {
		t.Fatal(err)
	}
	places := map[string]string{}
	shows := func(want, command string) {
		t.Helper()
		w.eventually(command+" shows "+want, func() error {
			out, _ := w.asctl(strings.Fields(command)...)
			if places[command] += out; !strings.Contains(out, want) {
				return errors.New(out)
			}
			return nil
		})
	}
	serves := func(n int32) {
		t.Helper()
		w.awaitSettled("web", n)
		for id := range w.instances("web", false) {
			environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", w.processes()[id][0]))
			if !strings.Contains(string(environ), "\x00PASSWORD="+planted+"\x00") || strings.Contains(string(environ), "AS_SECRET") {
				t.Fatalf("%s has the variables %q", id, environ)
			}
		}
	}
	setKeys := func(text string) { w.file(filepath.Base(keyFile), text) }

	shows("secret db does not exist", "configuration create web --provider local --secret-env PASSWORD=db -- sleep 300")
	shows("secret/db set", "secret set db --request-id once --from-file "+valueFile+" --addr "+w.Followers(w.leader())[0].GRPC)
	shows("expected only", "secret set db "+planted)
	w.expectDone("configuration", "create", "web", "--provider", "local", "--secret-env", "PASSWORD=db", "--", "sleep", "300")
	w.createGroup("web", simGroup(1))
	serves(1)
	shows("used by group web", "secret delete db --yes")
	shows("asctl group refresh web --all", "secret set db --from-file "+valueFile)
	w.expectDone("configuration", "create", "bad", "--provider", "local", "--secret-env", "PASSWORD=db", "--",
		"sh", "-c", `echo "login with $PASSWORD failed"; exit 1`)
	w.expectDone("group", "create", "bad", "--min", "1", "--max", "1", "--configuration", "bad")
	shows("login with *** failed", "instance list bad --all -o yaml")
	w.expectDone("group", "pause", "bad")
	saved := filepath.Join(w.Dir, "saved")
	w.expectDone("snapshot", "save", saved)

	// With a wrong key, a new group is refused and a replacement waits.
	newKey := rand.Text() + rand.Text() + "\n"
	setKeys(newKey)
	shows("a secret cannot be opened: it was sealed with master key", "doctor")
	shows("the leader cannot open secret db", "group create other --min 0 --max 1 --configuration web --dry-run")
	w.endInstances()
	shows("the leader cannot open secret db", "instance list web -o yaml")
	if running := w.processes(); len(running) > 0 {
		t.Errorf("%v run without their secret", running)
	}
	setKeys(newKey + string(oldKey))
	serves(1)

	// A node that returns with other keys is a finding. The next leader launches from a restored state.
	leader := w.leader()
	leader.Kill()
	w.restore(saved, "--abandon")
	serves(1)
	envOf[leader.ID] = []string{"ASSERVER_MASTER_KEY=file:" + w.file("other-key", string(oldKey))}
	if err := leader.Start(); err != nil {
		t.Fatal(err)
	}
	w.waitReady()
	shows("MASTER_KEYS_DIFFER", "doctor")

	for command, want := range map[string]string{
		"secret list -o yaml": "secrets/db", "secret describe db": "db", "configuration describe web": "PASSWORD",
		"export configuration web": "PASSWORD: db", "activity list bad -o yaml": "***", "group describe bad": "bad", "explain group bad": "bad",
	} {
		shows(want, command)
	}
	maps.Copy(places, w.diagnostics())
	audited := false
	err = filepath.WalkDir(w.Dir, func(path string, entry fs.DirEntry, err error) error {
		// The output of an instance is its own. Files of the nodes may vanish meanwhile.
		own := strings.HasPrefix(path, w.instanceDir()) && strings.HasSuffix(path, "log")
		if err == nil && entry.Type().IsRegular() && !own {
			content, _ := os.ReadFile(path)
			if at := bytes.Index(content, []byte("\x1f\x8b\x08")); at >= 0 {
				if packed, err := gzip.NewReader(bytes.NewReader(content[at:])); err == nil {
					plain, _ := io.ReadAll(packed)
					content = append(content, plain...)
				}
			}
			places[path] = string(content)
			audited = audited || entry.Name() == "audit.jsonl" && strings.Contains(places[path], "SetSecret")
		}
		return nil
	})
	if err != nil || !audited || !strings.Contains(places[saved], "PASSWORD") {
		t.Errorf("the search cannot read the audit log (%v) or the backup: %v", audited, err)
	}
	for place, text := range places {
		for _, form := range []string{planted[8:], base64.StdEncoding.EncodeToString([]byte(planted))[:40]} {
			if strings.Contains(text, form) {
				t.Errorf("%s has the secret", place)
			}
		}
	}
}
