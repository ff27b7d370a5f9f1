package setup

import (
	"bytes"
	"debug/elf"
	encoding "encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeProgram writes the header of a Linux program, or for EM_NONE the start of one for macOS.
func writeProgram(t *testing.T, path string, machine elf.Machine) {
	t.Helper()
	content := bytes.NewBufferString("\xcf\xfa\xed\xfe")
	if machine != elf.EM_NONE {
		content.Reset()
		header := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1}
		copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01") // 64 bits, little-endian, version 1
		_ = encoding.Write(content, encoding.LittleEndian, header)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content.Bytes(), 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestEachHostGetsTheAsserverOfItsArchitecture(t *testing.T) {
	type files = map[string]elf.Machine
	const amd, arm, mac = elf.EM_X86_64, elf.EM_AARCH64, elf.EM_NONE
	for name, test := range map[string]struct {
		files          files
		forAMD, forARM string // the path, or a part of the error
	}{
		"an archive": {
			files{"as/linux_amd64/asserver": amd, "as/linux_arm64/asserver": arm, "as/asserver": amd},
			"as/linux_amd64/asserver", "as/linux_arm64/asserver",
		},
		"beside asctl first": {
			files{"as/asserver": amd, "path/linux_amd64/asserver": amd, "path/asserver": arm},
			"as/asserver", "path/asserver",
		},
		"go install": {
			files{"as/asserver": mac, "go/bin/linux_arm64/asserver": arm},
			"as/asserver is no Linux program for that", "go/bin/linux_arm64/asserver",
		},
		"none": {nil, "there is no asserver for x86_64 in ", "GOARCH=arm64"},
	} {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			t.Setenv("HOME", home)
			t.Setenv("GOPATH", "")
			t.Setenv("PATH", filepath.Join(home, "path"))
			for path, machine := range test.files {
				writeProgram(t, filepath.Join(home, path), machine)
			}
			writeProgram(t, filepath.Join(home, "as/asctl"), mac)
			link := filepath.Join(home, "asctl")
			if err := os.Symlink("as/asctl", link); err != nil {
				t.Fatal(err)
			}
			var warned string
			all := usualBinaries(link, Terminal{Print: func(_ string, args ...any) { warned = args[0].(string) }})
			for architecture, want := range map[string]string{"x86_64": test.forAMD, "aarch64": test.forARM} {
				b, err := all.forArchitecture(architecture)
				isStray := err == nil && !strings.HasPrefix(want, "as/")
				if isStray != (err == nil && warned == b.path) {
					t.Errorf("%s: got %q, and a warning of %q", architecture, b.path, warned)
				}
				isFound := err == nil && strings.HasSuffix(b.path, want)
				isRefused := err != nil && !strings.HasSuffix(want, "/asserver") && strings.Contains(err.Error(), want)
				if !isFound && !isRefused {
					t.Errorf("%s: got %q and %v, want %q", architecture, b.path, err, want)
				}
			}
		})
	}
}

func TestTheFlagAsserverTakesAFileOrADirectory(t *testing.T) {
	archive := t.TempDir()
	file := filepath.Join(archive, "linux_arm64", "asserver")
	writeProgram(t, file, elf.EM_AARCH64)
	for _, given := range []string{archive, file} {
		all, err := newBinaries(given, Terminal{})
		if err != nil {
			t.Fatal(err)
		}
		if b, err := all.forArchitecture("aarch64"); b.path != file {
			t.Errorf("%s: got %q and %v", given, b.path, err)
		}
		if b, err := all.forArchitecture("x86_64"); err == nil {
			t.Errorf("%s: x86_64 gets %s", given, b.path)
		}
	}
	if _, err := newBinaries(file+"x", Terminal{}); err == nil {
		t.Error("a missing file is accepted")
	}
}
