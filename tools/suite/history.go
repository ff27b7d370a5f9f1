package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

const (
	// releaseFile names the commit of the last release.
	releaseFile = "tools/lint.sh"
	// withoutTable is a pathspec of git.
	withoutTable = ":!" + tableFile + "*"
)

// history is what git knows about the commits of the table.
type history struct {
	release      string
	commits      []string // HEAD and its ancestors, the newest first
	sinceRelease []string // its descendants, so not the commits of an older branch that was merged later
	records      []record
}

func readHistory() (history, error) {
	script, err := os.ReadFile(releaseFile)
	if err != nil {
		return history{}, err
	}
	match := regexp.MustCompile(`(?m)^released=([0-9a-f]{7,40})\b`).FindSubmatch(script)
	if match == nil {
		return history{}, fmt.Errorf("%s does not name the last release by the hash of its commit", releaseFile)
	}
	h := history{release: string(match[1])}
	base, err := git("merge-base", h.release, "HEAD") // the release itself, unless it was made on a branch
	if err != nil {
		return history{}, fmt.Errorf("soak needs a clone with its history (git fetch --unshallow): %w", err)
	}
	if strings.HasPrefix(base[0], h.release) {
		h.sinceRelease, err = descendantsOf(base[0])
	} else {
		h.sinceRelease, err = sinceNaming(h.release)
	}
	if err != nil {
		return history{}, err
	}
	h.commits, err = git("rev-list", "HEAD")
	if err != nil {
		return history{}, err
	}
	h.records, err = h.readRecords()
	return h, err
}

func isAncestor(earlier, later string) bool {
	_, err := git("merge-base", "--is-ancestor", earlier, later)
	return err == nil
}

func descendantsOf(commit string) ([]string, error) {
	return git("rev-list", "--ancestry-path", commit+"..HEAD")
}

// sinceNaming returns the commit that wrote the release into releaseFile, and its descendants.
func sinceNaming(release string) ([]string, error) {
	naming, err := git("log", "-1", "--no-show-signature", "--format=%H", "-Sreleased="+release, "--", releaseFile)
	if len(naming) == 0 {
		return nil, err
	}
	later, err := descendantsOf(naming[0])
	return append(later, naming[0]), err
}

// age returns how many commits have followed the abbreviated one, or -1 if HEAD does not have it, as after a rebase.
func (h history) age(commit string) int {
	if commit == "" {
		return -1
	}
	return slices.IndexFunc(h.commits, func(full string) bool { return strings.HasPrefix(full, commit) })
}

func (h history) isSinceRelease(commit string) bool {
	age := h.age(commit)
	return age >= 0 && slices.Contains(h.sinceRelease, h.commits[age])
}

// rewriteOf returns the commit of HEAD's history that has the change of one that HEAD lacks, or "". An amend, a rebase
// and a cherry-pick keep the author and the time.
func rewriteOf(commit string) string {
	// This fails if the clone lacks the commit.
	own, err := git("log", "-1", "--no-show-signature", "--format=%at %ae", commit, "--")
	if err != nil {
		return ""
	}
	others, _ := git("log", "--no-show-signature", "--format=%H %at %ae", commit+"..HEAD", "--")
	for _, line := range others {
		if hash, authorship, _ := strings.Cut(line, " "); authorship == own[0] {
			return hash
		}
	}
	return ""
}

// firstTraceOf returns the first commit of HEAD's history that may have a part of a branch that HEAD lacks, or "". However
// the branch was squashed, split or edited, such a commit changes one of the branch's files.
func firstTraceOf(tip string) string {
	// These fail only for a commit of another history.
	files, _ := git("diff", "--name-only", "--no-renames", "HEAD..."+tip, "--", withoutTable)
	if len(files) == 0 {
		return ""
	}
	commits, _ := git(append([]string{"rev-list", "--reverse", tip + "..HEAD", "--"}, files...)...)
	if len(commits) == 0 {
		return ""
	}
	return commits[0]
}

// wasRewritten reports whether an amend or a rebase of the current branch has replaced a commit that HEAD lacks.
func wasRewritten(commit string) bool {
	branch, err := git("symbolic-ref", "HEAD")
	if err != nil {
		return false
	}
	// These fail if they find nothing, or if the clone lacks the commit.
	tips, _ := git("rev-list", "--walk-reflogs", branch[0])
	others, _ := git("for-each-ref", "--contains", commit, "refs/heads")
	wasTip := slices.ContainsFunc(tips, func(full string) bool { return strings.HasPrefix(full, commit) })
	return wasTip && !isAncestor("HEAD", commit) && len(others) == 0
}

// checkOwn fails for an uncommitted failure that "git checkout" has brought along from a later commit or another branch.
// A pass here says nothing about it.
func (h history) checkOwn(part string, r row) error {
	isKnown := slices.ContainsFunc(h.records, func(known record) bool {
		return known.part == part && known.commit == r.commit
	})
	if !r.needsAllTurns() || isKnown || h.age(r.commit) >= 0 || wasRewritten(r.commit) {
		return nil
	}
	return fmt.Errorf("%s has not passed on %s, which HEAD does not have; commit %s on that branch, or here if you have dropped it",
		part, r.commit, tableFile)
}

// hasChanged reports whether the working tree differs from the commit below one of the paths. No test reads a DESIGN.md.
func hasChanged(commit string, paths []string) (bool, error) {
	if paths == nil {
		return false, nil
	}
	pathspec := slices.Concat([]string{"--", withoutTable, ":!*/DESIGN.md"}, paths)
	changed, err := git(append([]string{"diff", "--name-only", commit}, pathspec...)...)
	if err != nil {
		return false, err
	}
	added, err := git(append(words("ls-files --others --exclude-standard"), pathspec...)...)
	return len(changed)+len(added) > 0, err
}

// git returns the lines that a command prints.
func git(args ...string) ([]string, error) {
	var complaint bytes.Buffer
	command := exec.Command("git", args...)
	command.Stderr = &complaint
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(complaint.Bytes()))
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }), nil
}
