package packages_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/rig"
)

// patience is how long a change may take on a busy host.
const patience = time.Minute

// machine is a system with the files of this host and a systemd of its own.
type machine struct {
	*testing.T
	system   *rig.Machine
	pid      string
	powerOff func()
}

// boot boots a machine with copies of the files of a directory in /srv. The machine ends with the test.
func boot(t *testing.T, files string) *machine {
	t.Helper()
	system, err := rig.Boot(t.Context(), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(system.PowerOff)
	if err := sh(files, `cp ./* "$1"`, system.Path("/srv")); err != nil {
		t.Fatal(err)
	}
	m := &machine{T: t, system: system, pid: system.PID, powerOff: system.PowerOff}
	m.run("mkdir -p /var/lib/as; mount -t tmpfs -o size=1g tmpfs /var/lib/as") // a disk of its own, which a test can fill
	return m
}

// try runs a command line of the shell in the machine.
func (m *machine) try(line string) (output string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*patience)
	defer cancel()
	text, err := m.system.Command(ctx, line).CombinedOutput()
	return string(text), err
}

// run runs a command line that must succeed.
func (m *machine) run(line string) string {
	m.Helper()
	output, err := m.try(line)
	if err != nil {
		log, _ := m.try("journalctl --no-pager -n 30")
		m.Fatalf("%s: %v: %s\n%s", line, err, output, log)
	}
	return output
}

// await repeats a command line until its output is the wanted one.
func (m *machine) await(line, want string) {
	m.Helper()
	var output string
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if output, _ = m.try(line); output == want {
			return
		}
	}
	log, _ := m.try("journalctl --no-pager -n 30")
	m.Fatalf("%s: %q, want %q\n%s", line, output, want, log)
}

// missing reports whether a file does not exist.
func (m *machine) missing(file string) bool {
	_, err := m.try("test -e " + file)
	return err != nil
}

// files returns the files, without directories, that a command lists.
func (m *machine) files(list string) []string {
	m.Helper()
	return strings.Fields(m.run(list + ` | while read -r f; do [ -d "$f" ] || echo "$f"; done`))
}
