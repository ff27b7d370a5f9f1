package containers_test

import (
	"strings"
)

// killLeader kills the leader, and starts it again.
func (w *world) killLeader() {
	leader, err := w.Leader(w.Context())
	w.must(err)
	leader.Kill()
	w.startNodes()
}

func (w *world) wantText(out, text string) {
	w.Helper()
	if !strings.Contains(out, text) {
		w.Fatalf("%q is not in:\n%s", text, out)
	}
	w.Log(out)
}
