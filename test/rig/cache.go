package rig

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// cached returns a directory of the user's cache, which build creates once for each name and recipe. Concurrent
// callers, also in other processes, wait for the one that builds it.
func cached(name, recipe string, build func(directory string) error) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	directory := filepath.Join(cache, "as-rig", fmt.Sprintf("%s-%.6x", name, sha256.Sum256([]byte(recipe))))
	if err := os.MkdirAll(filepath.Dir(directory), 0o700); err != nil {
		return "", err
	}
	lock, err := os.Create(directory + ".lock")
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return "", err
	}
	if _, err := os.Stat(directory); !errors.Is(err, os.ErrNotExist) {
		return directory, err
	}
	// The directory gets its name only when it is complete.
	partial := directory + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return "", err
	}
	if err := build(partial); err != nil {
		return "", err
	}
	return directory, os.Rename(partial, directory)
}
