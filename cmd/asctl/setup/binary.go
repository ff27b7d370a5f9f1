package setup

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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

// binary is the asserver that a node gets.
type binary struct {
	path, checksum string
	commit         string // that it was built from; empty: unknown
	compressed     func() []byte
}

// binaries finds the asserver for each architecture of the hosts.
type binaries struct {
	file        string   // the only one; empty: those in the directories
	directories []string // in order

	mu    sync.Mutex
	found map[string]binary // by architecture
}

// newBinaries takes the value of --asserver: a file, a directory, or nothing for the usual places.
func newBinaries(path string) (*binaries, error) {
	b := &binaries{found: map[string]binary{}}
	if path == "" {
		self, _ := os.Executable()
		b.directories = usualDirectories(self)
		return b, nil
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("--asserver: %w", err)
	case info.IsDir():
		b.directories = []string{path}
	default:
		b.file = path
	}
	return b, nil
}

// usualDirectories returns the directory of asctl, that of the asserver on the PATH, and that of "go install".
func usualDirectories(asctl string) (directories []string) {
	onPath, _ := exec.LookPath("asserver")
	for _, program := range []string{asctl, onPath} {
		if program == "" {
			continue
		}
		directories = append(directories, filepath.Dir(program))
		if target, err := filepath.EvalSymlinks(program); err == nil {
			directories = append(directories, filepath.Dir(target))
		}
	}
	goPath := filepath.SplitList(os.Getenv("GOPATH"))
	if home, err := os.UserHomeDir(); err == nil {
		goPath = append(goPath, filepath.Join(home, "go")) // Go's default
	}
	if len(goPath) > 0 {
		directories = append(directories, filepath.Join(goPath[0], "bin"))
	}
	return slices.Compact(directories)
}

// forArchitecture returns the asserver for a host, by the output of its "uname -m".
func (b *binaries) forArchitecture(architecture string) (binary, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if known, ok := b.found[architecture]; ok {
		return known, nil
	}
	path, err := b.find(architecture)
	if err != nil {
		return binary{}, err
	}
	chosen, err := readBinary(path)
	if err != nil {
		return binary{}, err
	}
	for _, other := range b.found {
		areKnown := chosen.commit != "" && other.commit != ""
		if areKnown && chosen.commit != other.commit {
			return binary{}, fmt.Errorf("%s and %s were built from different commits, and all nodes need the same version: "+
				"build both again, or use an archive of \"make release\"", other.path, chosen.path)
		}
	}
	b.found[architecture] = chosen
	return chosen, nil
}

// find returns the first file that is a program for the architecture. Archives and "go install" put those for other
// platforms into directories such as linux_arm64.
func (b *binaries) find(architecture string) (string, error) {
	wanted, isKnown := architectures[architecture]
	candidates := []string{b.file}
	for _, directory := range b.directories {
		platform := "linux_" + goarchOf(architecture)
		candidates = append(candidates, filepath.Join(directory, "asserver"), filepath.Join(directory, platform, "asserver"))
	}
	var unfit string
	for _, path := range candidates {
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			continue
		}
		machine, err := machineOf(path)
		if err != nil {
			return "", err
		}
		if !isKnown || machine == wanted.machine {
			return path, nil
		}
		unfit = cmp.Or(unfit, path)
	}
	if unfit != "" {
		return "", fmt.Errorf("its architecture is %s, and %s is no Linux program for that: %s",
			architecture, unfit, howToBuild(architecture))
	}
	return "", fmt.Errorf("there is no asserver for %s in %s: %s",
		architecture, strings.Join(b.directories, " or "), howToBuild(architecture))
}

// machineOf returns EM_NONE for a file that is no program for Linux.
func machineOf(path string) (elf.Machine, error) {
	file, err := os.Open(path)
	if err != nil {
		return elf.EM_NONE, err
	}
	defer func() { _ = file.Close() }()
	machine := elf.EM_NONE
	if program, err := elf.NewFile(file); err == nil {
		machine = program.Machine
	}
	return machine, nil
}

func readBinary(path string) (binary, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return binary{}, err
	}
	b := binary{path: path, checksum: checksum(content), compressed: sync.OnceValue(func() []byte {
		var packed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed) // nothing fails in memory
		_, _ = w.Write(content)
		_ = w.Close()
		return packed.Bytes()
	})}
	if info, err := buildinfo.Read(bytes.NewReader(content)); err == nil {
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" {
				b.commit = setting.Value
			}
		}
	}
	return b, nil
}

func goarchOf(architecture string) string {
	return cmp.Or(architectures[architecture].goarch, architecture)
}

func howToBuild(architecture string) string {
	return fmt.Sprintf("run asctl from its unpacked archive, or build one in a clone of AS and add --asserver asserver\n"+
		"CGO_ENABLED=0 GOOS=linux GOARCH=%s go build ./cmd/asserver", goarchOf(architecture))
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }
