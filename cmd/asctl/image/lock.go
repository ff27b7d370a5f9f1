package image

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

const lockInterval = 200 * time.Millisecond

// LockBuilds lets the user's builds of a project on one engine take turns. Side by side, each would run the steps that
// are not cached, and equal sources would give different images. It calls onWait once if it has to wait, and gives up
// when ctx ends. The lock ends with the process at the latest. Builds are correct without it, so there is no error.
func (d Docker) LockBuilds(ctx context.Context, project string, onWait func()) (unlock func()) {
	f, err := d.openLock(project)
	if err != nil {
		return func() {}
	}
	onWait = sync.OnceFunc(onWait)
	for tryLock(f) && ctx.Err() == nil {
		onWait()
		time.Sleep(lockInterval)
	}
	return func() { _ = f.Close() }
}

func (d Docker) openLock(project string) (*os.File, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	directory := filepath.Join(cache, "asctl", "builds")
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, err
	}
	engine := ""
	for _, variable := range d.Environment {
		if host, ok := strings.CutPrefix(variable, "DOCKER_HOST="); ok {
			engine = host
		}
	}
	name := fmt.Sprintf("%x.lock", sha256.Sum256([]byte(project+"\n"+engine)))
	return os.OpenFile(filepath.Join(directory, name), os.O_CREATE|os.O_RDWR, 0o600)
}

// tryLock locks the file until it is closed, or reports that another has done so.
func tryLock(f *os.File) (isBusy bool) {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
