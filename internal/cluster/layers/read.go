package layers

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"io/fs"
	"maps"
	"os"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// Each file is read once in verifyInterval, after a start, and after a change. A pass reads about verifyBytes.
	verifyInterval = 24 * time.Hour
	verifyBytes    = 128 << 20
	// rereadInterval takes the place of verifyInterval for a file that could not be read.
	rereadInterval = time.Minute
	// openAttempts allows for a reader of the damaged file that removes its successor.
	openAttempts = 3
)

var (
	// errDamaged ends the reading of a file whose bytes are not those that were written.
	errDamaged    = errors.New("a layer is damaged on the node's disk")
	errUnreadable = errors.New("a layer cannot be read from the node's disk")
)

// File is an open file. If it is damaged, reading ends with an error instead of io.EOF, and the file is removed.
type File struct {
	// Digest and Size are those of the compressed bytes.
	Digest string
	Size   int64

	keeper  *Keeper
	key     key
	file    *os.File
	content io.Reader
	sum     hash.Hash
}

// Open returns a file of the image, which it first fetches if the node lacks it or finds it damaged. The cause of an
// error is ErrLost if all nodes have responded without it.
func (k *Keeper) Open(ctx context.Context, i *autoscaling.PushedImage, digest string) (f *File, err error) {
	file := key{i.Store, digest}
	for range openAttempts {
		if err := k.provide(ctx, file); err != nil {
			return nil, err
		}
		if err = k.check(ctx, file); err != nil {
			continue
		}
		if f, err = k.open(file); err == nil {
			break
		}
	}
	return f, err
}

// Peek is Open for a caller that needs only the digest and the size, so it does not check the content first.
func (k *Keeper) Peek(ctx context.Context, i *autoscaling.PushedImage, digest string) (*File, error) {
	file := key{i.Store, digest}
	if err := k.provide(ctx, file); err != nil {
		return nil, err
	}
	return k.open(file)
}

// provide fetches a file for a reader. If that fails, the node's unreadable copy is worth another try.
func (k *Keeper) provide(ctx context.Context, file key) error {
	err := k.fetch(ctx, file, 0)
	if k.files.isUnreadable(file) {
		return nil
	}
	return err
}

// check reads the file to its end, or waits for another caller that does. The reading ends with its caller's ctx.
func (k *Keeper) check(ctx context.Context, file key) error {
	checked := k.checks.DoChan(k.files.path(file), func() (any, error) {
		f, err := k.open(file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		defer context.AfterFunc(ctx, func() { _ = f.Close() })()
		return io.Copy(io.Discard, f)
	})
	select {
	case <-ctx.Done():
		return ctx.Err()
	case result := <-checked:
		return result.Err
	}
}

func (k *Keeper) open(file key) (*File, error) {
	opened, err := os.Open(k.files.path(file))
	if err != nil {
		return nil, k.readFailed(file, err)
	}
	size, digest, err := readTrailer(opened)
	if err != nil {
		_ = opened.Close()
		return nil, k.readFailed(file, err)
	}
	f := &File{Digest: digest, Size: size, keeper: k, key: file, file: opened, sum: sha256.New()}
	f.content = io.TeeReader(io.NewSectionReader(opened, 0, size), f.sum)
	return f, nil
}

// readTrailer returns the size and the digest of the file's content.
func readTrailer(file *os.File) (size int64, digest string, _ error) {
	info, err := file.Stat()
	if err != nil {
		return 0, "", err
	}
	size = info.Size() - sha256.Size
	if size <= 0 {
		return 0, "", errDamaged
	}
	trailer := make([]byte, sha256.Size)
	_, err = file.ReadAt(trailer, size)
	return size, digestOf(trailer), err
}

func (f *File) Read(p []byte) (int, error) {
	n, err := f.content.Read(p)
	f.keeper.files.pacer.Pass(n)
	switch {
	case err == nil:
		return n, nil
	case !errors.Is(err, io.EOF):
		return n, f.keeper.readFailed(f.key, err)
	case digestOf(f.sum.Sum(nil)) != f.Digest:
		return n, f.keeper.readFailed(f.key, errDamaged)
	}
	f.keeper.files.unreadable.Delete(f.key)
	return n, io.EOF
}

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }

// readFailed sees to it that the node fetches the file again, and returns the error for the reader.
func (k *Keeper) readFailed(file key, cause error) error {
	switch {
	case errors.Is(cause, fs.ErrNotExist), errors.Is(cause, fs.ErrClosed):
		return cause
	case errors.Is(cause, errDamaged):
		k.files.remove(file)
		k.Logger.Warn("a layer is damaged, and will be fetched again", "store", file.Store, "digest", file.Digest)
		return errDamaged
	}
	if _, wasKnown := k.files.unreadable.Swap(file, true); !wasKnown {
		k.Logger.Warn("a layer cannot be read, and will be fetched again", "error", cause)
	}
	return errUnreadable
}

// verification is the last attempt to read a file whole.
type verification struct{ time, changed time.Time }

// verify reads the files that are due.
func (k *Keeper) verify(ctx context.Context) {
	files := k.files.list()
	maps.DeleteFunc(k.verified, func(file key, last verification) bool {
		interval := verifyInterval
		if k.files.isUnreadable(file) {
			interval = rereadInterval
		}
		return !files[file].Equal(last.changed) || time.Since(last.time) >= interval
	})
	budget := int64(verifyBytes)
	for file, changed := range files {
		if budget <= 0 || ctx.Err() != nil {
			return
		}
		if _, isVerified := k.verified[file]; isVerified {
			continue
		}
		_ = k.check(ctx, file) // it has acted on a failure
		size, _ := k.files.size(file)
		budget -= size
		k.verified[file] = verification{time.Now(), changed}
	}
}
