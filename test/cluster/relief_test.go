package cluster_test

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestALeaderThatCannotWorkHandsOver(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	keys, key := t.TempDir(), rand.Text()+rand.Text()+"\n"
	setKeys := func(id, text string) {
		if err := os.WriteFile(filepath.Join(keys, id), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w := start(t, nodes.Options{
		Providers: `providers: {compute: { {{if eq .ID "n1"}}misspelt{{else}}sim{{end}}: {type: sim, directory: {{.Shared}}/sim}}}`,
		EnvOf: func(id string) []string {
			setKeys(id, key)
			return []string{"ASSERVER_MASTER_KEY=file:" + filepath.Join(keys, id)}
		},
	})
	shows := func(want string, command ...string) {
		t.Helper()
		w.eventually(strings.Join(command, " ")+" shows "+want, func() error {
			if out, _ := w.asctl(command...); !strings.Contains(out, want) {
				return errors.New(out)
			}
			return nil
		})
	}
	transfer := func(id string) { // is refused if the node takes over a second to catch up
		t.Helper()
		w.eventually(id+" takes over", func() error {
			out, code := w.asctl("cluster", "transfer-leadership", id)
			return errorIf(code != 0, out)
		})
	}
	handsOver := func(id string) {
		t.Helper()
		w.eventually(id+" hands over", func() error {
			if w.leader().ID == id {
				return errors.New("it leads")
			}
			return nil
		})
	}
	set := []string{"secret", "set", "db", "--from-file", w.file("value", "password")}

	// A key that only the leader has seals nothing, even if it is its first.
	transfer("n2")
	w.expectDone(set...)
	sealedBy, _ := w.asctl("secret", "get", "db", "--jq", ".keyId")
	setKeys("n2", "only on n2 "+key+key)
	shows("MASTER_KEYS_DIFFER", "doctor")
	w.expectDone(set...)
	shows(sealedBy, "secret", "get", "db", "--jq", ".keyId")

	setKeys("n2", "wrong "+key)
	handsOver("n2")

	// n1 lacks the provider of a group.
	transfer("n3")
	w.expectDone("configuration", "create", "web", "--provider", "sim")
	w.expectDone("group", "create", "web", "--min", "0", "--max", "1", "--configuration", "web")
	transfer("n1")
	handsOver("n1")

	setKeys("n1", "another "+key)
	shows("most voters lack the leader's master key", set...)
}
