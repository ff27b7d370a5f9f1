package layers

import (
	"errors"
	"io/fs"
	"path/filepath"
	"syscall"

	"github.com/asctl/as/internal/autoscaling"
)

// maxReserve is what layers leave free for Raft. On a small disk they leave a fifth, which is twice the share at which a
// node counts as short of space.
const maxReserve = 1 << 30

// Space is that of a file system, in bytes.
type Space struct{ Free, Total int64 }

func (s Space) reserve() int64 { return min(maxReserve, s.Total/5) }

// space returns that of the directory's file system, also before the directory exists.
func (d *directory) space() (Space, error) {
	var s syscall.Statfs_t
	err := syscall.Statfs(d.root, &s)
	if errors.Is(err, fs.ErrNotExist) {
		err = syscall.Statfs(filepath.Dir(d.root), &s)
	}
	return Space{Free: int64(s.Bavail) * int64(s.Bsize), Total: int64(s.Blocks) * int64(s.Bsize)}, err
}

// checkSpace returns an error unless that many bytes fit beside the reserve. Unnamed files go first if they do not.
func (k *Keeper) checkSpace(bytes int64) error {
	s, err := k.Space()
	if err == nil && s.Free-bytes < s.reserve() {
		k.collect(true)
		s, err = k.Space()
	}
	switch {
	case err != nil:
		return diskError(err)
	case s.Free-bytes < s.reserve():
		return autoscaling.Errorf(autoscaling.LimitExceeded,
			"the disk of node %s is too full for the image: it has %d MiB free, keeps %d MiB for the cluster's state, "+
				"and needs at least %d MiB; delete unused images, which `asctl image list -A` shows, or free other space",
			k.Node, s.Free>>20, s.reserve()>>20, max(bytes>>20, 1))
	}
	return nil
}

// diskError makes a failure of the disk a refusal, so that the caller of a push sees the cause. It returns nil for nil.
func diskError(err error) error {
	if err == nil {
		return nil
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok { // without the node's paths
		err = errno
	}
	return autoscaling.Errorf(autoscaling.LimitExceeded, "a node cannot write the image to its disk: %v", err)
}
