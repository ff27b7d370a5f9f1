package secret

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AS_TEST_SECRET", " other ")
	for source, want := range map[Source]string{{File: file}: "s3cret", {Env: "AS_TEST_SECRET"}: "other"} {
		if got, err := source.Read(); err != nil || got != want {
			t.Errorf("%s: %q, want %q: %v", source, got, want, err)
		}
		if again, err := Parse(source.String()); err != nil || again != source {
			t.Errorf("%s is parsed as %v: %v", source, again, err)
		}
	}
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	for source, want := range map[Source]string{
		{File: file}: "chmod 600", {Env: "AS_TEST_MISSING"}: "not set", {File: filepath.Dir(file)}: "regular file",
	} {
		if _, err := source.Read(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", source, err, want)
		}
	}
}

func TestASourceIsOnePlace(t *testing.T) {
	for _, wrong := range []Source{{}, {File: "f", Env: "E"}} {
		if wrong.Validate() == nil {
			t.Errorf("%+v is accepted", wrong)
		}
	}
	for _, wrong := range []string{"hunter2", "file:", "env:", "file"} {
		if _, err := Parse(wrong); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", wrong, err)
		}
	}
}

func TestTheGroupMayReadAFileButNotWriteIt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte("s3cret"), 0o600); err != nil {
		t.Fatal(err)
	}
	for mode, accepted := range map[os.FileMode]bool{0o400: true, 0o440: true, 0o640: true, 0o660: false, 0o444: false, 0o602: false} {
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := (Source{File: file}).Read(); (err == nil) != accepted {
			t.Errorf("mode %04o: %v", mode, err)
		}
	}
}
