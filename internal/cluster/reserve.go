package cluster

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/sys/beat"
)

const (
	lookEvery = 2 * time.Second
	// A disk is low when less than a tenth of it is free, but never with lowSpace or
	// more free. Descriptors are low when less than a tenth of the limit is left,
	// but never with lowFiles or more left.
	lowSpace = 128 << 20
	lowFiles = 256
)

// Resources are the resources that a node may run short of. A total of 0 means
// that it is not known.
type Resources struct {
	DiskFree, DiskTotal uint64 // bytes of the file system of the data directory
	FilesFree, Files    uint64 // descriptors that may still be opened, and their limit
}

// low returns the conditions that these resources cause.
func (r Resources) low() []autoscaling.Condition {
	var conditions []autoscaling.Condition
	if r.DiskTotal > 0 && r.DiskFree < min(lowSpace, r.DiskTotal/10) {
		conditions = append(conditions, autoscaling.Condition{Type: ConditionDiskLow, Reason: "LITTLE_SPACE",
			Message: note.Text(fmt.Sprintf("the disk of the data directory has %s free of %s; when it is full the node takes no part", inBytes(r.DiskFree), inBytes(r.DiskTotal)))})
	}
	if r.Files > 0 && r.FilesFree < min(lowFiles, r.Files/10) {
		conditions = append(conditions, autoscaling.Condition{Type: ConditionFilesLow, Reason: "FEW_DESCRIPTORS",
			Message: note.Text(fmt.Sprintf("%d of %d file descriptors are left; without them no connection can be made or taken", r.FilesFree, r.Files))})
	}
	return conditions
}

// watchReserve watches the node's resources until ctx ends, and hands leadership
// over while they run short. It has a goroutine of its own, because a file system
// that hangs may not even return its size.
func (n *Node) watchReserve(ctx context.Context) {
	look := n.cfg.Resources
	if look == nil {
		own := &ownResources{dir: n.cfg.DataDir}
		defer own.close()
		look = own.look
	}
	for {
		n.conditions.set(look().low(), autoscaling.TimeOf(n.cfg.Clock()))
		n.relieve(ctx)
		select {
		case <-beat.Next(n.paced(lookEvery)):
		case <-ctx.Done():
			return
		}
	}
}

// ownResources measures the resources of this process. It keeps the directory of
// the descriptors open, because that could not be opened when no descriptors are
// left.
type ownResources struct {
	dir   string // empty: no disk is used
	files *os.File
}

func (o *ownResources) look() Resources {
	var r Resources
	if o.dir != "" {
		if free, total, err := freeSpace(o.dir); err == nil {
			r.DiskFree, r.DiskTotal = free, total
		}
	}
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return r
	}
	if o.files == nil {
		o.files, _ = os.Open("/proc/self/fd") // if that fails, the number is not known
	}
	if o.files == nil {
		return r
	}
	if _, err := o.files.Seek(0, 0); err != nil {
		return r
	}
	names, err := o.files.Readdirnames(-1)
	if err != nil {
		return r
	}
	r.Files = limit.Cur
	r.FilesFree = limit.Cur - min(limit.Cur, uint64(len(names)))
	return r
}

func (o *ownResources) close() {
	if o.files != nil {
		o.files.Close()
	}
}
