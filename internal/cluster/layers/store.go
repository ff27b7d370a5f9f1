package layers

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/sys/throttle"
)

// key names a file: a layer or the configuration of an image.
type key struct {
	Store  string `json:"store"`
	Digest string `json:"digest"` // of the uncompressed content
}

var (
	storePattern  = regexp.MustCompile(`^[a-z0-9-]{1,63}$`)
	digestPattern = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
)

func digestOf(sum []byte) string { return "sha256:" + hex.EncodeToString(sum) }

func (k key) isValid() bool {
	return storePattern.MatchString(k.Store) && digestPattern.MatchString(k.Digest)
}

const (
	// partialPrefix begins the name of a file that is being written.
	partialPrefix = "partial-"
	// partialLife is longer than a caller may pause within a stream.
	partialLife = 15 * time.Minute
)

// directory has the files, as STORE/HEX. Each is a gzip stream, followed by the SHA-256 of that stream.
type directory struct {
	root string
	// pacer counts each byte that is read or written.
	pacer *throttle.Pacer
	// unreadable has the keys of files whose last read has failed. They count as absent, but stay until a whole copy
	// replaces them: the failure may pass, and the file may be the only one.
	unreadable sync.Map
}

func (d *directory) path(k key) string {
	return filepath.Join(d.root, k.Store, strings.TrimPrefix(k.Digest, "sha256:"))
}

// size returns that of the compressed content, and whether the node can use the file.
func (d *directory) size(k key) (int64, bool) {
	info, err := os.Stat(d.path(k))
	if err != nil || info.Size() <= sha256.Size || d.isUnreadable(k) {
		return 0, false
	}
	return info.Size() - sha256.Size, true
}

func (d *directory) isUnreadable(k key) bool {
	_, hasFailed := d.unreadable.Load(k)
	return hasFailed
}

func (d *directory) has(k key) bool {
	_, exists := d.size(k)
	return exists
}

func (d *directory) remove(k key) {
	_ = os.Remove(d.path(k)) // what stays is found by the next pass
	d.unreadable.Delete(k)
}

// usable returns the files that the node has.
func (d *directory) usable() []key {
	return slices.DeleteFunc(slices.Collect(maps.Keys(d.list())), func(k key) bool { return !d.has(k) })
}

// list returns the files with the times of their last change. It removes those that a killed node left unfinished.
func (d *directory) list() map[key]time.Time {
	files := map[key]time.Time{}
	stores, _ := os.ReadDir(d.root) // it does not exist before the first push
	for _, store := range stores {
		entries, _ := os.ReadDir(filepath.Join(d.root, store.Name()))
		for _, entry := range entries {
			info, err := entry.Info()
			k := key{store.Name(), "sha256:" + entry.Name()}
			switch {
			case err != nil: // it was removed just now
			case k.isValid():
				files[k] = info.ModTime()
			case strings.HasPrefix(entry.Name(), partialPrefix) && time.Since(info.ModTime()) > partialLife:
				_ = os.Remove(filepath.Join(d.root, store.Name(), entry.Name()))
			}
		}
	}
	return files
}

// chunk is how much is written between two checks of the free space. Each chunk is synced, since the file system would
// otherwise make a sync of Raft's log wait for all of them.
const chunk = 1 << 20

// partial is a file that is being written. It gets its name only when it is whole and durable.
type partial struct {
	file       *os.File
	pending    bytes.Buffer
	sum        hash.Hash
	size       int64
	checkSpace func(bytes int64) error
	pacer      *throttle.Pacer
	// err is the first failure of the disk.
	err error
}

func (d *directory) create(store string, checkSpace func(int64) error) (*partial, error) {
	parent := filepath.Join(d.root, store)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, diskError(err)
	}
	file, err := os.CreateTemp(parent, partialPrefix)
	if err != nil {
		return nil, diskError(err)
	}
	return &partial{file: file, sum: sha256.New(), checkSpace: checkSpace, pacer: d.pacer}, nil
}

func (p *partial) Write(b []byte) (int, error) {
	p.pacer.Pass(len(b))
	p.sum.Write(b)
	p.pending.Write(b)
	p.size += int64(len(b))
	if p.pending.Len() >= chunk {
		p.flush()
	}
	return len(b), p.err
}

func (p *partial) flush() {
	defer p.pending.Reset()
	if p.err == nil {
		p.err = p.checkSpace(int64(p.pending.Len()))
	}
	if p.err != nil {
		return
	}
	_, err := p.file.Write(p.pending.Bytes())
	p.err = diskError(errors.Join(err, p.file.Sync()))
}

// digest returns that of the bytes that were written.
func (p *partial) digest() string { return digestOf(p.sum.Sum(nil)) }

// commit gives the file the key's name.
func (d *directory) commit(p *partial, k key) error {
	p.pending.Write(p.sum.Sum(nil))
	p.flush()
	if p.err != nil {
		return p.err
	}
	if err := os.Rename(p.file.Name(), d.path(k)); err != nil {
		return diskError(err)
	}
	d.unreadable.Delete(k)
	store := filepath.Dir(d.path(k))
	return diskError(errors.Join(syncDirectory(store), syncDirectory(d.root), syncDirectory(filepath.Dir(d.root))))
}

// close removes the file unless it was committed.
func (p *partial) close() {
	_ = p.file.Close()
	_ = os.Remove(p.file.Name())
}

func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("sync a directory: %w", err)
	}
	defer dir.Close()
	return dir.Sync()
}
