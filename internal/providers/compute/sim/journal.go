package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

const (
	journalName = "machines.log"
	lockName    = "lock"
	headerWord  = "as-sim 1 "

	// compactAbove is the size above which append may compact the file.
	compactAbove = 32 << 20
	readChunk    = 1 << 20
)

// journal is the file that the nodes share. Every access holds an exclusive flock on a file beside it, which ends with
// the process. It is never synced: the machines are simulated, and the kernel keeps written pages when a process dies.
//
// begin reads the records of other processes into the table, and append writes those of this one. If a killed process
// has left a partial last line, the next holder of the lock removes it. Compaction renames a new file over the old one;
// other processes notice the new file and read it from the beginning.
type journal struct {
	path      string
	lock      *os.File
	wait      time.Duration // for the lock
	file      *os.File      // nil: closed, so the next begin reads the file anew
	inode     uint64
	offset    int64 // the table has the records before it
	threshold int64 // the size above which append compacts
}

// openJournal makes the directory and the file if they are missing. The first begin reads the records.
func openJournal(directory, store string) (*journal, error) {
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, fmt.Errorf("make the directory of machines: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(directory, lockName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the lock of machines: %w", err)
	}
	j := &journal{path: filepath.Join(directory, journalName), lock: lock, wait: openWait, threshold: compactAbove}
	if err := j.create(store); err != nil {
		_ = lock.Close() // the first error matters more
		return nil, err
	}
	return j, nil
}

// create writes a header if there is no file. Later a missing file is an error, because its machines are lost.
func (j *journal) create(store string) error {
	if err := j.acquire(context.Background()); err != nil { // it ends after openWait
		return err
	}
	defer j.end()
	if _, err := os.Stat(j.path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return j.replace([]byte(headerWord + store + "\n"))
}

// replace replaces the file in one step.
func (j *journal) replace(content []byte) error {
	next := j.path + ".new"
	if err := os.WriteFile(next, content, 0o600); err != nil {
		return fmt.Errorf("write %s: %w", next, err)
	}
	return os.Rename(next, j.path)
}

func (j *journal) close() error {
	j.forget()
	return j.lock.Close()
}

// acquire takes the lock. Another process holds it for longer than lockWait only if it is frozen.
func (j *journal) acquire(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, j.wait)
	defer cancel()
	return providers.LockFile(ctx, j.lock)
}

// end releases the lock.
func (j *journal) end() { _ = unix.Flock(int(j.lock.Fd()), unix.LOCK_UN) }

// begin takes the lock and reads the new records of other processes into the table.
func (j *journal) begin(ctx context.Context, t *table) error {
	if err := j.acquire(ctx); err != nil {
		return err
	}
	if err := j.catchUp(t); err != nil {
		j.forget()
		j.end()
		return err
	}
	return nil
}

func (j *journal) catchUp(t *table) error {
	var stat unix.Stat_t
	if err := unix.Stat(j.path, &stat); err != nil {
		return fmt.Errorf("the machines' journal %s: %w", j.path, err)
	}
	if j.file == nil || j.inode != stat.Ino || stat.Size < j.offset {
		if err := j.reopen(t, stat.Ino); err != nil {
			return err
		}
	}
	if stat.Size == j.offset {
		return nil
	}
	if err := j.read(t, stat.Size); err != nil {
		return err
	}
	if j.offset < stat.Size {
		return j.file.Truncate(j.offset) // the partial line of a killed process
	}
	return nil
}

// reopen starts from the beginning of the current file.
func (j *journal) reopen(t *table, inode uint64) error {
	j.forget()
	file, err := os.OpenFile(j.path, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("open the machines' journal: %w", err)
	}
	head := make([]byte, 256)
	n, err := file.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		_ = file.Close() // the first error matters more
		return fmt.Errorf("read the machines' journal: %w", err)
	}
	line, _, ok := strings.Cut(string(head[:n]), "\n")
	store, known := strings.CutPrefix(line, headerWord)
	if !ok || !known || store == "" {
		_ = file.Close() // nothing was written
		return fmt.Errorf("%s must begin with %q: it is not a journal, or one of another version", j.path, headerWord)
	}
	t.reset(store)
	j.file, j.inode, j.offset = file, inode, int64(len(line)+1)
	return nil
}

// read applies the whole lines from offset to size and moves offset behind them.
func (j *journal) read(t *table, size int64) error {
	var rest []byte // of a line that continues in the next chunk
	chunk := make([]byte, min(readChunk, size-j.offset))
	for at := j.offset; at < size; {
		n, err := j.file.ReadAt(chunk[:min(int64(len(chunk)), size-at)], at)
		if err != nil && n == 0 {
			return fmt.Errorf("read the machines' journal: %w", err)
		}
		at += int64(n)
		rest = append(rest, chunk[:n]...)
		end := bytes.LastIndexByte(rest, '\n') + 1
		for line := range strings.Lines(string(rest[:end])) {
			if err := t.applyLine(line[:len(line)-1]); err != nil {
				return fmt.Errorf("%s at byte %d: %w", j.path, j.offset, err)
			}
			j.offset += int64(len(line))
		}
		rest = rest[:copy(rest, rest[end:])]
	}
	return nil
}

// append writes the new records of the table. After an error the table is ahead of the file, so the next begin reads the
// file anew.
func (j *journal) append(t *table) error {
	if len(t.records) == 0 {
		return nil
	}
	if _, err := j.file.WriteAt(t.records, j.offset); err != nil {
		_ = j.file.Truncate(j.offset) // if this fails, the next reader handles the partial write
		j.forget()
		return fmt.Errorf("write the machines' journal: %w", err)
	}
	j.offset += int64(len(t.records))
	if j.offset > j.threshold && j.offset > 4*t.journalSize() {
		j.compact(t)
	}
	return nil
}

// journalSize estimates the size of a journal that has only current records.
func (t *table) journalSize() int64 {
	return 240*int64(len(t.order)+len(t.outside)) + 40*int64(len(t.dug)+len(t.gone))
}

// compact writes a journal that has only current records. A failure costs only space: the next try comes when the file
// has doubled.
func (j *journal) compact(t *table) {
	j.threshold = max(compactAbove, 2*j.offset)
	content := make([]byte, 0, t.journalSize()+64)
	content = append(content, headerWord+t.store+"\n"...)
	for _, m := range t.order {
		content = appendMachine(content, m)
	}
	for _, id := range slices.Sorted(maps.Keys(t.outside)) {
		content = appendOutside(content, t.outside[id])
	}
	for _, id := range slices.Sorted(maps.Keys(t.gone)) {
		content = appendGone(content, id)
	}
	for _, instance := range t.dug {
		content = appendGrave(content, instance, t.graves[instance])
	}
	content = t.appendVolumes(content)
	if err := j.replace(content); err != nil {
		return
	}
	// The table agrees with the new file; only the handle is still that of the old one.
	file, err := os.OpenFile(j.path, os.O_RDWR, 0)
	if err != nil {
		j.forget()
		return
	}
	var stat unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &stat); err != nil {
		_ = file.Close() // nothing was written
		j.forget()
		return
	}
	_ = j.file.Close() // the old file, which has no unwritten data
	j.file, j.inode, j.offset, j.threshold = file, stat.Ino, stat.Size, compactAbove
}

func (j *journal) forget() {
	if j.file != nil {
		_ = j.file.Close() // there is no unwritten data
	}
	j.file = nil
}
