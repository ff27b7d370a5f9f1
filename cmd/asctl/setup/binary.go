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
	commit         string      // that it was built from; empty: unknown
	machine        elf.Machine // EM_NONE if it is no program for Linux
	compressed     func() []byte
}

// binaries finds the asserver for each architecture of the hosts.
type binaries struct {
	given       binary   // the only one; zero: those in the directories
	directories []string // in order
	// strayFound is told of a file in one of the directories elsewhere, since that may be left from another version.
	elsewhere  []string
	strayFound func(path string)

	mu    sync.Mutex
	found map[string]binary // by architecture
}

// newBinaries takes the value of --asserver: a file, a directory, or nothing for the usual places.
func newBinaries(path string, t Terminal) (*binaries, error) {
	if path == "" {
		self, _ := os.Executable()
		return usualBinaries(self, t), nil
	}
	b := &binaries{found: map[string]binary{}}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		b.directories = []string{path}
		return b, nil
	}
	var err error
	b.given, err = readBinary(path)
	if err != nil {
		return nil, fmt.Errorf("--asserver: %w", err)
	}
	return b, nil
}

// usualBinaries looks beside asctl, beside the asserver on the PATH, and where "go install" puts programs.
func usualBinaries(asctl string, t Terminal) *binaries {
	beside := directoriesOf(asctl)
	onPath, _ := exec.LookPath("asserver")
	others := directoriesOf(onPath)
	goPath := filepath.SplitList(os.Getenv("GOPATH"))
	if home, err := os.UserHomeDir(); err == nil {
		goPath = append(goPath, filepath.Join(home, "go")) // Go's default
	}
	if len(goPath) > 0 {
		others = append(others, filepath.Join(goPath[0], "bin"))
	}
	others = slices.DeleteFunc(others, func(directory string) bool { return slices.Contains(beside, directory) })
	return &binaries{
		directories: slices.Concat(beside, others), elsewhere: others, found: map[string]binary{},
		strayFound: func(path string) {
			t.Print("warning: using %s, which is not beside asctl and may be of another version; --asserver names another", path)
		},
	}
}

// directoriesOf returns the directory of a program, and that of its target if it is a link.
func directoriesOf(program string) []string {
	target, err := filepath.EvalSymlinks(program)
	if program == "" || err != nil {
		return nil
	}
	return slices.Compact([]string{filepath.Dir(program), filepath.Dir(target)})
}

// forArchitecture returns the asserver for a host, by the output of its "uname -m".
func (b *binaries) forArchitecture(architecture string) (binary, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if known, ok := b.found[architecture]; ok {
		return known, nil
	}
	chosen, err := b.find(architecture)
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
	holdsIt := func(dir string) bool { return slices.Contains(placesIn(dir, architecture), chosen.path) }
	if slices.ContainsFunc(b.elsewhere, holdsIt) {
		b.strayFound(chosen.path)
	}
	b.found[architecture] = chosen
	return chosen, nil
}

// placesIn returns the paths that an asserver may have. Archives and "go install" put those for other platforms into
// directories such as linux_arm64.
func placesIn(directory, architecture string) []string {
	platform := "linux_" + goarchOf(architecture)
	return []string{filepath.Join(directory, platform, "asserver"), filepath.Join(directory, "asserver")}
}

// find returns the first file that is a program for the architecture.
func (b *binaries) find(architecture string) (binary, error) {
	if b.given.path != "" {
		return b.given, b.given.checkFor(architecture)
	}
	var firstUnfit error
	for _, directory := range b.directories {
		for _, path := range placesIn(directory, architecture) {
			if info, err := os.Stat(path); err != nil || info.IsDir() {
				continue
			}
			candidate, err := readBinary(path)
			if err != nil {
				return binary{}, err
			}
			unfit := candidate.checkFor(architecture)
			if unfit == nil {
				return candidate, nil
			}
			firstUnfit = cmp.Or(firstUnfit, unfit)
		}
	}
	none := fmt.Errorf("there is no asserver for %s in %s: %s",
		architecture, strings.Join(b.directories, " or "), howToBuild(architecture))
	return binary{}, cmp.Or(firstUnfit, none)
}

// checkFor returns an error unless the binary is for an architecture.
func (b binary) checkFor(architecture string) error {
	wanted, isKnown := architectures[architecture]
	if isKnown && wanted.machine != b.machine {
		return fmt.Errorf("its architecture is %s, and %s is no Linux program for that: %s",
			architecture, b.path, howToBuild(architecture))
	}
	return nil
}

func readBinary(path string) (binary, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return binary{}, err
	}
	return newBinary(path, content), nil
}

func newBinary(path string, content []byte) binary {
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
	if info, err := buildinfo.Read(bytes.NewReader(content)); err == nil {
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" {
				b.commit = setting.Value
			}
		}
	}
	return b
}

func goarchOf(architecture string) string {
	return cmp.Or(architectures[architecture].goarch, architecture)
}

func howToBuild(architecture string) string {
	return fmt.Sprintf("run asctl from its unpacked archive, or build one in a clone of AS and add --asserver .\n"+
		"CGO_ENABLED=0 GOOS=linux GOARCH=%[1]s go build -o linux_%[1]s/ ./cmd/asserver", goarchOf(architecture))
}

func checksum(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }
