package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyInputWithDataIsWarnedOf(t *testing.T) {
	file := func(content string) *os.File {
		name := filepath.Join(t.TempDir(), "input")
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return open(t, name)
	}
	pipe := func(content string) *os.File {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = r.Close()
			_ = w.Close()
		})
		if _, err := w.WriteString(content); err != nil {
			t.Fatal(err)
		}
		return r
	}
	for name, test := range map[string]struct {
		in    *os.File
		warns bool
	}{
		"a file":          {file("rows"), true},
		"a pipe":          {pipe("rows"), true},
		"an empty file":   {file(""), false},
		"a silent pipe":   {pipe(""), false},
		"the null device": {open(t, os.DevNull), false},
	} {
		var stderr strings.Builder
		(&App{In: test.in, Err: &stderr}).WarnOfUnreadInput()
		if warns := strings.Contains(stderr.String(), "instance exec"); warns != test.warns {
			t.Errorf("%s: the warning is %q", name, &stderr)
		}
	}
}

func open(t *testing.T, name string) *os.File {
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}
