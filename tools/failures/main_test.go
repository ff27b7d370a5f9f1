package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

func TestAFailedRunEndsWithTheNamesOfItsTests(t *testing.T) {
	files := fstest.MapFS{"go.mod": {Data: []byte("module m\n")}}
	for name, body := range map[string]string{
		"Broken":  `undefined()`,
		"Crashes": `go func() { panic("boom") }(); select {}`,
		"Fails":   `t.Run("case", func(t *testing.T) { t.Fail() })`,
		"Hangs":   `select {}`,
	} {
		source := "package p\nimport \"testing\"\nfunc Test" + name + "(t *testing.T) {" + body + "}\n"
		files[strings.ToLower(name)+"/p_test.go"] = &fstest.MapFile{Data: []byte(source)}
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-timeout=5s", "./...")
	cmd.Dir = t.TempDir()
	if err := os.CopyFS(cmd.Dir, files); err != nil {
		t.Fatal(err)
	}
	const want = `Failed (exit status 1):
  m/broken [build failed]
  m/crashes
    panic: boom
    TestCrashes (in a stack)
  m/fails
    TestFails
    TestFails/case
  m/hangs
    panic: test timed out after 5s
    TestHangs
`
	var out strings.Builder
	if passed := run(cmd, &out); passed || !strings.HasSuffix(out.String(), want) {
		t.Errorf("passed: %t, with the output\n%s", passed, &out)
	}
}

func TestARunThatPassesHasOnlyItsOwnOutput(t *testing.T) {
	var out strings.Builder
	if passed := run(exec.CommandContext(t.Context(), "echo", "ok"), &out); !passed || out.String() != "ok\n" {
		t.Errorf("passed: %t, with the output %q", passed, &out)
	}
}
