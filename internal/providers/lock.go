//go:build unix

package providers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// LockFile takes the lock of a file, which ends with the process. It polls, because a blocking flock cannot be
// cancelled.
func LockFile(ctx context.Context, f *os.File) error {
	for wait := 100 * time.Microsecond; ; wait = min(2*wait, 10*time.Millisecond) {
		if locked, err := TryLockFile(f); locked || err != nil {
			return err
		}
		if err := Pause(ctx, wait); err != nil {
			return &LockHeldError{Path: f.Name(), PID: lockHolder(f), Err: err}
		}
	}
}

// LockHeldError is the error of a wait for a lock that has ended with its context.
type LockHeldError struct {
	Path string
	PID  int // of the holder; 0: unknown
	Err  error
}

func (e *LockHeldError) Error() string {
	if e.PID == 0 {
		return fmt.Sprintf("another process holds %s: %v", e.Path, e.Err)
	}
	return fmt.Sprintf("process %d holds %s: %v", e.PID, e.Path, e.Err)
}

func (e *LockHeldError) Unwrap() error { return e.Err }

// lockHolder returns the process that Linux lists for the file's lock, or 0. It ignores the device, which stat reports
// differently on btrfs and overlayfs.
func lockHolder(f *os.File) int {
	var stat unix.Stat_t
	locks, err := os.ReadFile("/proc/locks")
	if err != nil || unix.Fstat(int(f.Fd()), &stat) != nil {
		return 0
	}
	inode := fmt.Sprintf(":%d", stat.Ino)
	for line := range strings.Lines(string(locks)) { // 1: FLOCK ADVISORY WRITE pid major:minor:inode 0 EOF
		if w := strings.Fields(line); len(w) > 5 && w[1] == "FLOCK" && strings.HasSuffix(w[5], inode) {
			pid, _ := strconv.Atoi(w[4])
			return max(pid, 0)
		}
	}
	return 0
}

// TryLockFile returns false if another process has the lock.
func TryLockFile(f *os.File) (bool, error) {
	for { // ends when no signal interrupts the call
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err == nil:
			return true, nil
		case errors.Is(err, unix.EWOULDBLOCK):
			return false, nil
		case !errors.Is(err, unix.EINTR):
			return false, fmt.Errorf("lock %s: %w", f.Name(), err)
		}
	}
}
