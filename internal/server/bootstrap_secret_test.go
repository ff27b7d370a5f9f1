package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/access"
)

func TestTheBootstrapSecretIsKeptUntilItIsSpent(t *testing.T) {
	dir := t.TempDir()
	read := func() string {
		text, _ := os.ReadFile(filepath.Join(dir, BootstrapFile))
		return strings.TrimSpace(string(text))
	}
	update := func(done *autoscaling.Bootstrap) string {
		t.Helper()
		if err := updateBootstrapFile(dir, read(), done); err != nil {
			t.Fatal(err)
		}
		return read()
	}
	first := update(nil)
	if _, ok := access.TokenID(access.BootstrapPrefix, first); !ok || update(nil) != first {
		t.Errorf("the secret %q is not kept", first)
	}
	if info, err := os.Stat(filepath.Join(dir, BootstrapFile)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	done := &autoscaling.Bootstrap{Time: 1}
	if update(done) != "" || update(done) != "" {
		t.Error("the secret is there after the first token")
	}
	if err := ResetAuth(dir); err != nil {
		t.Fatal(err)
	}
	reset := update(done)
	id, ok := access.TokenID(access.ResetPrefix, reset)
	if !ok {
		t.Fatalf("the secret of a reset is %q", reset)
	}
	done.Resets = []string{id}
	if update(done) != "" {
		t.Error("the secret of a reset is there after its use")
	}
}
