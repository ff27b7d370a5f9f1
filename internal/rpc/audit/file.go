package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// ahead is how much room is allocated at a time.
const ahead = 64 * maxLine

// file is the newest file of the log and those before it: path, path.1, path.2 and so on, the
// oldest last. Only whole lines are written. One goroutine uses it.
type file struct {
	path    string
	maxSize int64
	keep    int // older files

	open      *os.File // nil: not yet
	size      int64
	allocated int64 // bytes that the disk has set aside, from the beginning
	promised  int64 // lines with reserved room that are not written yet
}

// prepare opens the file, or begins another one if it is full.
func (f *file) prepare() error {
	if f.open != nil && f.size < f.maxSize {
		return nil
	}
	if f.open == nil {
		if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
			return err
		}
		if err := f.use(f.path); err != nil || f.size < f.maxSize {
			return err
		}
	}
	return f.rotate()
}

// use opens a file to append to it. If a crash has left a part of a line, its line is ended.
func (f *file) use(path string) error {
	opened, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	size, err := endLine(opened)
	if err != nil {
		return errors.Join(err, opened.Close())
	}
	f.open, f.size, f.allocated = opened, size, size
	return nil
}

func endLine(of *os.File) (size int64, err error) {
	info, err := of.Stat()
	if err != nil || info.Size() == 0 {
		return 0, err
	}
	last := make([]byte, 1)
	if _, err := of.ReadAt(last, info.Size()-1); err != nil || last[0] == '\n' {
		return info.Size(), err
	}
	_, err = of.WriteString("\n")
	return info.Size() + 1, err
}

// rotate begins a new file. If that fails, the old one stays in use, with the room that is
// reserved in it.
func (f *file) rotate() error {
	full := *f
	next := f.path + ".new"
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := f.use(next); err != nil {
		return err
	}
	err := f.allocate(f.promised * maxLine)
	if err == nil {
		err = f.shift()
	}
	if err != nil {
		err = errors.Join(err, f.open.Close(), os.Remove(next))
		*f = full
		return err
	}
	_ = full.close() // its lines are written
	return nil
}

// shift renames the files: the new one gets the path, and the oldest is replaced.
func (f *file) shift() error {
	for n := f.keep; n > 0; n-- {
		if err := os.Rename(f.older(n-1), f.older(n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return os.Rename(f.path+".new", f.path)
}

// older returns the path of the n-th file, counted from the newest.
func (f *file) older(n int) string {
	if n == 0 {
		return f.path
	}
	return fmt.Sprintf("%s.%d", f.path, n)
}

// allocate sets room aside for the given bytes after the last line.
func (f *file) allocate(bytes int64) error {
	if f.size+bytes <= f.allocated {
		return nil
	}
	for _, more := range []int64{ahead, 0} { // a disk that is nearly full has room for one line
		err := unix.Fallocate(int(f.open.Fd()), unix.FALLOC_FL_KEEP_SIZE, f.size, bytes+more)
		if err == nil {
			f.allocated = f.size + bytes + more
			return nil
		}
		if more == 0 {
			return &fs.PathError{Op: "reserve room in", Path: f.path, Err: err}
		}
	}
	return nil
}

// promise reserves room for one more line.
func (f *file) promise() error {
	if err := f.prepare(); err != nil {
		return err
	}
	if err := f.allocate((f.promised + 1) * maxLine); err != nil {
		return err
	}
	f.promised++
	return nil
}

// write appends whole lines, or none of them.
func (f *file) write(lines []byte) error {
	n, err := f.open.Write(lines)
	if err != nil {
		if n > 0 {
			f.allocated = f.size
			err = errors.Join(err, f.open.Truncate(f.size))
		}
		return err
	}
	f.size += int64(n)
	return nil
}

// close gives back the room after the last line.
func (f *file) close() error {
	if f.open == nil {
		return nil
	}
	return errors.Join(f.open.Truncate(f.size), f.open.Close())
}
