package main

import (
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// tree is a working tree that equals a commit, apart from the table.
type tree struct {
	commit string
	files  map[string]stamp
}

// stamp is the time of an inode's last change, in Unix nanoseconds. Unlike the time of modification, "mv" and "cp -p" do
// not keep it. A missing file has 0.
type stamp int64

func stampOf(file string) stamp {
	var status unix.Stat_t
	if err := unix.Lstat(file, &status); err != nil {
		return 0
	}
	return stamp(status.Ctim.Nano())
}

// watchTree watches each folder that git does not ignore.
func watchTree() (func() ([]string, error), error) {
	ignored, err := git(words("-c core.quotePath=false status --porcelain --untracked-files=normal --ignored=matching")...)
	if err != nil {
		return nil, err
	}
	var folders []string
	err = filepath.WalkDir(".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return err
		case name == ".git" || slices.Contains(ignored, "!! "+name+"/"):
			return fs.SkipDir
		}
		folders = append(folders, name)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return watchFolders(folders)
}

// cleanTree also fails if a file has changed since the command's start, in Unix nanoseconds.
func cleanTree(start int64) (tree, error) {
	files, err := readStamps()
	if err != nil {
		return tree{}, err
	}
	for file, s := range files {
		if s > stamp(start) {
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
	if err := checkNoneHidden(); err != nil {
		return tree{}, err
	}
	head, err := git("rev-parse", "--short=8", "HEAD")
	if err != nil {
		return tree{}, err
	}
	return tree{commit: head[0], files: files}, nil
}

// checkNoneHidden fails for a file whose change or absence "git status" would not show.
func checkNoneHidden() error {
	entries, err := git("ls-files", "-v", "--", withoutTable)
	for _, entry := range entries {
		if tag, file, _ := strings.Cut(entry, " "); tag != "H" {
			return fmt.Errorf("a sparse checkout, --skip-worktree or --assume-unchanged hides %s from git", file)
		}
	}
	return err
}

// checkUnchanged goes by the times of the files and by what was created, so it also sees a change that was undone.
func (t tree) checkUnchanged(endWatch func() ([]string, error)) error {
	created, err := endWatch()
	if err != nil {
		return err
	}
	now, err := readStamps()
	if err != nil {
		return err
	}
	for _, file := range slices.Concat(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(t.files))) {
		if now[file] != t.files[file] {
			return fmt.Errorf("%s has changed meanwhile; give soak a clone of its own", file)
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(created))) {
		_, notIgnored := git("check-ignore", "--quiet", "--", name)
		if notIgnored != nil && !strings.HasPrefix(name, tableFile) {
			return fmt.Errorf("%s has changed meanwhile; give soak a clone of its own", name)
		}
	}
	return nil
}

// readStamps returns those of the files that git does not ignore.
func readStamps() (map[string]stamp, error) {
	files, err := git(append(words("-c core.quotePath=false ls-files --cached --others --exclude-standard --"), withoutTable)...)
	stamps := map[string]stamp{}
	for _, file := range files {
		stamps[file] = stampOf(file)
	}
	return stamps, err
}
