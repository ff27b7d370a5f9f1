package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"time"
)

// tree is a working tree that equals a commit, apart from the table.
type tree struct {
	commit   string
	modified map[string]time.Time // by file
}

func cleanTree() (tree, error) {
	modified, err := modificationTimes()
	if err != nil {
		return tree{}, err
	}
	changes, err := git("status", "--porcelain", "--untracked-files=normal", "--", withoutTable)
	if err != nil {
		return tree{}, err
	}
	if len(changes) > 0 {
		return tree{}, fmt.Errorf("the tree has changes that are not committed, such as %s", changes[0][len("XY "):])
	}
	head, err := git("rev-parse", "--short=8", "HEAD")
	if err != nil {
		return tree{}, err
	}
	return tree{commit: head[0], modified: modified}, nil
}

// checkUnchanged goes by the times of the files, so it also sees an edit that was undone.
func (t tree) checkUnchanged() error {
	now, err := modificationTimes()
	if err != nil {
		return err
	}
	for _, file := range slices.Concat(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(t.modified))) {
		if !now[file].Equal(t.modified[file]) {
			return fmt.Errorf("%s has changed meanwhile; give soak a clone of its own", file)
		}
	}
	return nil
}

// modificationTimes returns those of the files that git does not ignore.
func modificationTimes() (map[string]time.Time, error) {
	files, err := git(append(words("-c core.quotePath=false ls-files --cached --others --exclude-standard --"), withoutTable)...)
	times := map[string]time.Time{}
	for _, file := range files {
		if info, err := os.Lstat(file); err == nil {
			times[file] = info.ModTime()
		}
	}
	return times, err
}
