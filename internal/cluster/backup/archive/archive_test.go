package archive_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/asctl/as/internal/cluster/backup/archive"
)

const state = "the encoded state"

// file returns a whole file, and its header.
func file(t testing.TB) ([]byte, archive.Header) {
	t.Helper()
	h := archive.Header{
		Cluster: "main", ClusterID: "c", Incarnation: "i", Index: 7, Term: 2, Time: time.Unix(1, 0).UTC(),
		Records: map[string]int{"group": 3}, Size: int64(len(state)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(state))),
	}
	lines, err := h.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return append(lines, state...), h
}

func TestHeaderAndStateAreReadAsWritten(t *testing.T) {
	whole, want := file(t)
	r, err := archive.NewReader(bytes.NewReader(whole))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, r.Header); diff != "" {
		t.Error(diff)
	}
	if got, err := io.ReadAll(r); string(got) != state || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestEveryFlippedBitAndEveryCutIsFound(t *testing.T) {
	whole, _ := file(t)
	for at := range whole {
		if _, err := archive.Check(bytes.NewReader(whole[:at])); err == nil {
			t.Errorf("cut off at byte %d it is taken", at)
		}
		for bit := range 8 {
			flipped := bytes.Clone(whole)
			flipped[at] ^= 1 << bit
			if _, err := archive.Check(bytes.NewReader(flipped)); err == nil {
				t.Errorf("with bit %d of byte %d flipped it is taken", bit, at)
			}
		}
	}
}

func TestErrorsSayWhatIsWrong(t *testing.T) {
	whole, _ := file(t)
	for want, content := range map[string]string{
		"it is cut off, 3 of 17 bytes are missing":                               string(whole[:len(whole)-3]),
		"data follows after its end":                                             string(whole) + "x",
		"the checksum of the state is wrong":                                     strings.Replace(string(whole), "encoded", "decoded", 1),
		"the checksum of its header is wrong":                                    strings.Replace(string(whole), `"main"`, `"mine"`, 1),
		"it ends within its header":                                              "",
		"not a snapshot of AS: it must begin":                                    "PK\x03\x04\n",
		"its header is too long":                                                 strings.Repeat("x", 1<<20),
		`the format "2" of the snapshot is unknown; this version knows format 1`: "assnapshot 2 abc\n",
	} {
		if _, err := archive.Check(strings.NewReader(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestFileAppearsOnlyWhenItIsComplete(t *testing.T) {
	directory := t.TempDir()
	name := filepath.Join(directory, "state")
	write := func(text string, err error) error {
		return archive.WriteFile(name, func(to io.Writer) error {
			_, _ = io.WriteString(to, text)
			return err
		})
	}
	broken := errors.New("broken")
	if err := write("half", broken); !errors.Is(err, broken) {
		t.Error(err)
	}
	if left, err := os.ReadDir(directory); len(left) > 0 || err != nil {
		t.Errorf("%v is left, %v", left, err)
	}
	if err := errors.Join(write("old", nil), write("new", nil)); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(name)
	if err != nil || info.Mode() != fs.FileMode(0o600) {
		t.Errorf("%v, %v", info, err)
	}
	if got, err := os.ReadFile(name); string(got) != "new" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestLinksAndDevicesAreNotReplaced(t *testing.T) {
	directory := t.TempDir()
	target, link, pipe := filepath.Join(directory, "target"), filepath.Join(directory, "link"), filepath.Join(directory, "pipe")
	if err := errors.Join(os.WriteFile(target, nil, 0o600), os.Symlink(target, link), syscall.Mkfifo(pipe, 0o600)); err != nil {
		t.Fatal(err)
	}
	reader, err := os.OpenFile(pipe, os.O_RDWR, 0) // so that opening the pipe does not wait
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	for _, name := range []string{link, pipe} {
		if err := archive.WriteFile(name, func(to io.Writer) error { _, err := io.WriteString(to, state); return err }); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got, err := os.ReadFile(target); string(got) != state || err != nil {
		t.Errorf("the target of the link has %q, %v", got, err)
	}
	for name, want := range map[string]fs.FileMode{link: fs.ModeSymlink, pipe: fs.ModeNamedPipe} {
		if info, err := os.Lstat(name); err != nil || info.Mode().Type() != want {
			t.Errorf("%s was replaced: %v, %v", name, info, err)
		}
	}
}

// FuzzArchive checks that no file can crash a reader or pass with another size than its header says.
func FuzzArchive(f *testing.F) {
	whole, _ := file(f)
	f.Add(whole)
	f.Add(whole[:100])
	f.Add([]byte("assnapshot 1 \n{}\n"))
	f.Fuzz(func(t *testing.T, content []byte) {
		h, err := archive.Check(bytes.NewReader(content))
		if err == nil && (h.Size < 0 || h.Size > int64(len(content))) {
			t.Errorf("a file of %d bytes passes as one of %d", len(content), h.Size)
		}
	})
}
