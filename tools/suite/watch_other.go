//go:build !linux

package main

// watchFolders reports nothing here: the parts of soak need Linux.
func watchFolders([]string) (func() ([]string, error), error) {
	return func() ([]string, error) { return nil, nil }, nil
}
