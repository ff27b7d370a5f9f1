package journal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/asctl/as/internal/cluster/integrity"
)

// segmentSize is the size of a segment in bytes. It also bounds what one
// transaction moves into the store.
const segmentSize = 4 << 20

// segment is a file that is written from beginning to end, and then again from
// the beginning.
type segment struct {
	file   file
	offset int64  // of the next record
	lowest uint64 // index of its first entry; 0: it has no entries to replay
}

// file is an *os.File, or in tests a file that simulates a power failure.
type file interface {
	io.WriterAt
	io.Closer
}

// Files are the names of the journal's files.
var Files = [2]string{"journal-0", "journal-1"}

func paths(dir string) [2]string {
	return [2]string{filepath.Join(dir, Files[0]), filepath.Join(dir, Files[1])}
}

// create makes both segments, replacing any that an earlier attempt left behind.
// The first one begins with a record, because a journal without any record counts
// as damaged.
func create(dir string, size int, seed uint32) error {
	first := appendRecord(nil, seed, 0, record{number: 1})
	for _, path := range paths(dir) {
		f, err := os.OpenFile(path+made, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return fmt.Errorf("journal: %w", err)
		}
		_, err = f.Write(append(first, make([]byte, size-len(first))...))
		if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
			return fmt.Errorf("journal %s: %w", path, err)
		}
		first = nil
	}
	return syncDirectory(dir)
}

func syncDirectory(dir string) error {
	if err := integrity.SyncDirectory(dir); err != nil {
		return fmt.Errorf("journal: sync %s: %w", dir, err)
	}
	return nil
}

// read reads a segment. It returns an error if the file does not have the given
// size.
func read(path string, size int) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("journal %s is missing; the node's state cannot be read without it", path)
	case err != nil:
		return nil, fmt.Errorf("journal: %w", err)
	case info.Size() < int64(size):
		return nil, fmt.Errorf("journal %s is truncated: it has %d bytes instead of %d", path, info.Size(), size)
	case info.Size() > int64(size):
		return nil, fmt.Errorf("journal %s is not a journal: it has %d bytes instead of %d", path, info.Size(), size)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	return b, nil
}
