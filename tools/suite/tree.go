package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
)

// tree is a working tree that equals a commit, apart from the table.
type tree struct {
	commit string
	files  map[string]stamp
}

// stamp is what an edit of a file changes.
type stamp struct {
	modified int64 // in Unix nanoseconds
	mode     os.FileMode
}

// cleanTree also fails if a file has changed since the command's start, in Unix nanoseconds.
func cleanTree(start int64) (tree, error) {
	files, err := readStamps()
	if err != nil {
		return tree{}, err
	}
	for file, s := range files {
		if s.modified > start {
			return tree{}, fmt.Errorf("%s is newer than the start of this command", file)
		}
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
	return tree{commit: head[0], files: files}, nil
}

// checkUnchanged goes by the times of the files, so it also sees an edit that was undone.
func (t tree) checkUnchanged() error {
	now, err := readStamps()
	if err != nil {
		return err
	}
	for _, file := range slices.Concat(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(t.files))) {
		if now[file] != t.files[file] {
			return fmt.Errorf("%s has changed meanwhile; give soak a clone of its own", file)
		}
	}
	return nil
}

// readStamps returns those of the files that git does not ignore.
func readStamps() (map[string]stamp, error) {
	files, err := git(append(words("-c core.quotePath=false ls-files --cached --others --exclude-standard --"), withoutTable)...)
	stamps := map[string]stamp{}
	for _, file := range files {
		if info, err := os.Lstat(file); err == nil {
			stamps[file] = stamp{info.ModTime().UnixNano(), info.Mode()}
		}
	}
	return stamps, err
}
