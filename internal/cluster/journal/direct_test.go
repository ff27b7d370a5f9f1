package journal

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestWholeBlocksAndPartsOfThemAreWrittenInOrder(t *testing.T) {
	path, want := filepath.Join(t.TempDir(), "segment"), make([]byte, 3*blockSize)
	if err := os.WriteFile(path, want, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := openFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for n, w := range []struct{ at, size int }{{0, 2 * blockSize}, {blockSize - 3, 7}, {blockSize, blockSize}, {sectorSize, sectorSize}} {
		data := bytes.Repeat([]byte{byte(n + 1)}, w.size)
		copy(want[w.at:], data)
		if written, err := f.WriteAt(data, int64(w.at)); err != nil || written != w.size {
			t.Fatalf("%+v: wrote %d bytes: %v", w, written, err)
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%+v: the file has other bytes: %v", w, err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(want, 0); err == nil {
		t.Error("a closed file was written")
	}
}
