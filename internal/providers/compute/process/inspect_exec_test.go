package process

import (
	"os/exec"
	"testing"
)

// During an exec, and so right after its start, a process has no arguments, like a thread of the kernel.
func TestAProcessCanBeAttachedDuringAnExec(t *testing.T) {
	p := newNode(t, newDirectory(t))
	const execForever = `exec sh -c "$0" "$0"`
	o := outsiderOf(t, exec.Command("sh", "-c", execForever, execForever))
	for range 2000 {
		if _, err := p.Inspect(t.Context(), "", o.id); err != nil {
			t.Fatal(err)
		}
	}
}
