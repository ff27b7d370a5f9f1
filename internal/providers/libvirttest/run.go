package libvirttest

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// RunGuest boots a guest with further arguments of QEMU, without libvirt. The guest reads its seed from a SCSI CD,
// and runs the user data as a script. RunGuest returns the console once the guest has powered off.
func RunGuest(t testing.TB, arguments ...string) string {
	t.Helper()
	kernel, initrd, err := guest()
	directory := t.TempDir()
	for name, content := range map[string][]byte{"vmlinuz": kernel, "initrd": initrd} {
		err = cmp.Or(err, os.WriteFile(filepath.Join(directory, name), content, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	const machine = "-nodefaults -display none -serial stdio -no-reboot -m 128 -kernel vmlinuz -initrd initrd"
	arguments = append(strings.Fields(machine), arguments...)
	qemu := exec.CommandContext(ctx, "qemu-system-x86_64", append(arguments, "-append", cmdline+" seed=cdrom")...)
	qemu.Dir = directory
	console, err := qemu.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, console)
	}
	return string(console)
}
