package journal

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// directFile writes past the page cache, which takes half the CPU time of a small synchronous
// write. Segments are read only at a start, so caching them has no use.
type directFile struct {
	cached, direct *os.File
	aligned        []byte // direct writes need memory that begins at a page
}

// openFile opens a segment for writing. Each write is on the disk when it returns.
func openFile(path string) (file, error) {
	const flags = os.O_WRONLY | unix.O_DSYNC
	cached, err := os.OpenFile(path, flags, 0)
	if err != nil {
		return nil, err
	}
	direct, err := os.OpenFile(path, flags|unix.O_DIRECT, 0)
	if err != nil {
		return cached, nil // some file systems have no direct writes
	}
	// A private mapping would not be safe during a fork, see open(2).
	aligned, err := unix.Mmap(-1, 0, segmentSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_ANONYMOUS)
	if err != nil {
		return nil, errors.Join(err, cached.Close(), direct.Close())
	}
	return &directFile{cached: cached, direct: direct, aligned: aligned}, nil
}

// WriteAt writes through the cache what the disk does not take directly, such as a part of a block.
func (f *directFile) WriteAt(b []byte, offset int64) (int, error) {
	if len(b) <= len(f.aligned) {
		n, err := f.direct.WriteAt(f.aligned[:copy(f.aligned, b)], offset)
		if !errors.Is(err, unix.EINVAL) {
			return n, err
		}
	}
	return f.cached.WriteAt(b, offset)
}

func (f *directFile) Close() error {
	aligned := f.aligned
	f.aligned = nil
	return errors.Join(f.cached.Close(), f.direct.Close(), unix.Munmap(aligned))
}
