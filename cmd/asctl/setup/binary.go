package setup

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
)

// leastLevel is the state level from which hosts and certificates are in the state.
const leastLevel = 3

// architectures are the usual ones, by the output of "uname -m". On others, the upload finds a wrong binary.
var architectures = map[string]struct {
	goarch  string
	machine elf.Machine
}{
	"x86_64": {"amd64", elf.EM_X86_64}, "aarch64": {"arm64", elf.EM_AARCH64},
	"i686": {"386", elf.EM_386}, "armv7l": {"arm", elf.EM_ARM},
}

// binary is the asserver that the nodes get. The zero value is none.
type binary struct {
	path, checksum string
	machine        elf.Machine // EM_NONE if it is no program for Linux
	compressed     func() []byte
}

// readBinary reads a file, or by default the asserver beside asctl or on the PATH, if there is one.
func readBinary(path string) (binary, error) {
	if path == "" {
		self, _ := os.Executable()
		beside, _ := exec.LookPath(filepath.Join(filepath.Dir(self), "asserver"))
		onPath, _ := exec.LookPath("asserver")
		if path = cmp.Or(beside, onPath); path == "" {
			return binary{}, nil
		}
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return binary{}, fmt.Errorf("--asserver: %w", err)
	}
	b := binary{path: path, checksum: checksum(content), compressed: sync.OnceValue(func() []byte {
		var packed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed) // nothing fails in memory
		_, _ = w.Write(content)
		_ = w.Close()
		return packed.Bytes()
	})}
	if program, err := elf.NewFile(bytes.NewReader(content)); err == nil {
		b.machine = program.Machine
	}
	return b, nil
}

// checkFor returns an error unless the binary is for an architecture.
func (b binary) checkFor(architecture string) error {
	wanted, known := architectures[architecture]
	switch {
	case b.path == "":
		return fmt.Errorf("there is no asserver beside asctl or on the PATH: %s", howToBuild(architecture))
	case known && wanted.machine != b.machine:
		return fmt.Errorf("its architecture is %s, and %s is no Linux program for that: %s", architecture, b.path, howToBuild(architecture))
	}
	return nil
}

func howToBuild(architecture string) string {
	return fmt.Sprintf("build one in a clone of AS, and add --asserver asserver\n"+
		"CGO_ENABLED=0 GOOS=linux GOARCH=%s go build ./cmd/asserver", cmp.Or(architectures[architecture].goarch, architecture))
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }
