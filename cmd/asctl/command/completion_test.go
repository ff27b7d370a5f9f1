package command

import (
	"io"
	"runtime"
	"strings"
	"testing"
	"weak"

	"github.com/asctl/as/cmd/asctl/app"
)

func appWritingTo(out io.Writer) *app.App {
	return &app.App{Out: out, Err: io.Discard, Env: func(string) string { return "" }}
}

// Tests run thousands of commands in one process, and each that stays in memory costs megabytes.
func TestACommandThatHasEndedLeavesMemory(t *testing.T) {
	a := appWritingTo(io.Discard)
	if code := Run(t.Context(), a, []string{"--help"}); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	ended := weak.Make(a)
	runtime.GC()
	if ended.Value() != nil {
		t.Error("something still refers to the command")
	}
}

func TestValuesOfFlagsAreCompleted(t *testing.T) {
	for line, want := range map[string]string{
		"__complete group list --output j":          "json",
		"__completeNoDesc group list --output j":    "json",
		"-n shop __complete group list --output j":  "json", // from a shell's alias
		"__complete event list --type ACTIVITY_END": "ACTIVITY_ENDED",
	} {
		var out strings.Builder
		code := Run(t.Context(), appWritingTo(&out), strings.Fields(line))
		if code != 0 || !strings.Contains(out.String(), want+"\n") {
			t.Errorf("asctl %s: exit code %d, want %s in:\n%s", line, code, want, &out)
		}
	}
}
