package rig

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// leafName is the cgroup, beside those of the machines, for the processes that were in their parent.
const leafName = "as-tests"

// unifiedParent returns the cgroup of version 2 below which a process in the directory creates those of machines. Under
// systemd it is the slice of its unit, since systemd stops a unit in which a container is killed for memory.
func unifiedParent(directory string) string {
	if end := strings.LastIndex(directory, ".slice/"); end >= 0 {
		return directory[:end] + ".slice"
	}
	return strings.TrimSuffix(directory, "/"+leafName)
}

// enableControllers lets the cgroups below one of version 2 have limits. Each cgroup from the root down must pass the
// controllers on, which it can do only without processes of its own. So those move into a leaf: the test, and with it
// "go test" and the shell. They stay there, under the same limits as before.
func enableControllers(directory string) error {
	if directory != cgroupMount {
		if err := enableControllers(filepath.Dir(directory)); err != nil {
			return err
		}
	}
	return Retry(context.Background(), func() error { // a process may start another one before it is moved
		err := os.WriteFile(filepath.Join(directory, "cgroup.subtree_control"), []byte("+cpu +memory +pids"), 0)
		switch {
		case errors.Is(err, unix.EBUSY):
			return errors.Join(err, moveToLeaf(directory))
		case errors.Is(err, fs.ErrNotExist):
			return nil // this computer lacks a controller, and machines boot without limits
		}
		return err
	})
}

func moveToLeaf(directory string) error {
	leaf := filepath.Join(directory, leafName)
	if err := os.MkdirAll(leaf, 0o755); err != nil {
		return err
	}
	processes, err := os.ReadFile(filepath.Join(directory, "cgroup.procs"))
	for pid := range strings.FieldsSeq(string(processes)) {
		err = errors.Join(err, os.WriteFile(filepath.Join(leaf, "cgroup.procs"), []byte(pid), 0))
	}
	return err
}
