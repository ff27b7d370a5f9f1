package hostinit

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The script runs with a PATH of its own, on which apt-get is a stand-in that unpacks sshd, and then fails once.
func TestAMachineWithoutSSHDInstallsItUntilThatSucceeds(t *testing.T) {
	script, err := compact("install-sshd")
	if err != nil {
		t.Fatal(err)
	}
	data, err := Boothook{Instance: "i-1"}.UserData("")
	if err != nil || !strings.Contains(data, script) {
		t.Fatalf("the user data lacks the script; error %v", err)
	}
	t.Log("bytes of user data:", len(data))

	dir := t.TempDir()
	for name, body := range map[string]string{
		"dpkg": "", "touch": `: >"$1"`, "rm": `/bin/rm "$1"`,
		"apt-get": `[ "$1" = install ] || exit 1; echo "$*"; [ -e sshd ] || { /bin/cp dpkg sshd; exit 100; }`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+body+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	script = `has() { command -v "$1" >/dev/null; }` + "\n" + strings.ReplaceAll(script, "/var/lib/as-engine", ".")
	for n, want := range []struct{ installs, fails bool }{{true, true}, {true, false}, {false, false}} {
		sh := exec.CommandContext(t.Context(), "/bin/sh", "-euc", script)
		sh.Dir, sh.Env = dir, []string{"PATH=" + dir}
		out, err := sh.CombinedOutput()
		if strings.Contains(string(out), "openssh-server") != want.installs || (err != nil) != want.fails {
			t.Errorf("run %d: %q, error %v; want %+v", n+1, out, err, want)
		}
	}
}
