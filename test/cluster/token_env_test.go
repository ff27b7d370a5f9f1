package cluster_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// checkTokenVariables runs asctl as a CI job does: with nothing but what "token create --env" has printed.
func (w *world) checkTokenVariables(adminFlags string) {
	w.Helper()
	arguments := "token create --env --description variables --grant viewer@default " + adminFlags
	create := exec.CommandContext(w.Context(), asctl(), strings.Fields(arguments)...)
	create.Env = append([]string{"AS_ADDR=" + w.Nodes[0].GRPC}, w.env...)
	variables, err := create.Output()
	if err != nil {
		w.Fatalf("asctl %s: %v", arguments, err)
	}
	file := filepath.Join(w.TempDir(), "ci.env")
	if err := os.WriteFile(file, variables, 0o600); err != nil {
		w.Fatal(err)
	}
	job := exec.CommandContext(w.Context(), "/bin/sh", "-c", `. "$1" && "$2" auth whoami`, "sh", file, asctl())
	job.Env = []string{}
	if out, err := job.CombinedOutput(); err != nil || !strings.Contains(string(out), "token:variables") {
		w.Errorf("with only these variables: %v: %s\n%s", err, out, variables)
	}
}
