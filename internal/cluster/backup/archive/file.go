package archive

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"
)

// unfinished begins the names of files that are being written.
const unfinished = ".unfinished-"

// WriteFile makes a file that only its owner can read. It gets its name, and replaces an older file, only when write
// has succeeded and the content is on the disk. A symbolic link stays, and its target is replaced. Devices and pipes, such
// as /dev/null, are written to.
func WriteFile(name string, write func(io.Writer) error) error {
	if info, err := os.Stat(name); err == nil {
		if !info.Mode().IsRegular() {
			return writeInto(name, write)
		}
		if name, err = filepath.EvalSymlinks(name); err != nil {
			return err
		}
	}
	directory := filepath.Dir(name)
	f, err := os.CreateTemp(directory, unfinished) // with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // fails after the renaming
	if err := write(f); err != nil {
		_ = f.Close() // it is removed
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), name); err != nil {
		return err
	}
	d, err := os.Open(directory)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// writeInto writes to a device or a pipe.
func writeInto(name string, write func(io.Writer) error) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

// RemoveUnfinished removes what writers left behind that were killed, if it was not changed since the time.
func RemoveUnfinished(directory string, since time.Time) error {
	names, err := filepath.Glob(filepath.Join(directory, unfinished+"*"))
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && info.ModTime().Before(since) {
			errs = append(errs, os.Remove(name))
		}
	}
	return errors.Join(errs...)
}
