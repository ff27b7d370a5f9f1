package main

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A failure must not vanish because git has replaced its row, as a merge, a stash or a checkout can. So the rows that the
// table has ever had are replayed, and a failure ends only with a pass of its seed on a commit that follows it.

// journalName is the file in git's directory with each row that this clone has written, committed or not.
const journalName = "soak-results"

// record is a row that the table has had.
type record struct {
	row
	part    string
	since   string // the commit of HEAD's history from which it counts; empty if there is none
	addedBy string // the commit that added it to the table; empty in the journal
}

func journalPath() (string, error) {
	directory, err := git("rev-parse", "--git-common-dir")
	if err != nil {
		return "", err
	}
	return filepath.Join(directory[0], journalName), nil
}

func addToJournal(part string, r row) error {
	path, err := journalPath()
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(r.line(part) + "\n")
	return errors.Join(err, file.Close())
}

// readRecords returns the rows of HEAD's history, the oldest first, and then those of the journal.
func (h history) readRecords() ([]record, error) {
	const withPatches = "log --reverse --topo-order --full-history --diff-merges=separate --patch --root --no-follow " +
		"--no-color --no-show-signature --format=commit%x20%H HEAD -- "
	lines, err := git(words(withPatches + tableFile)...)
	if err != nil {
		return nil, err
	}
	var records []record
	var commit string
	for _, line := range lines {
		if hash, isHeader := strings.CutPrefix(line, "commit "); isHeader {
			commit = hash
		} else if added, isAdded := strings.CutPrefix(line, "+"); isAdded {
			records = append(records, h.recordsOf(added, commit)...)
		}
	}
	path, err := journalPath()
	if err != nil {
		return nil, err
	}
	journal, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return records, nil
	}
	for line := range strings.Lines(string(journal)) {
		records = append(records, h.recordsOf(line, "")...)
	}
	return records, err
}

// recordsOf returns the results in the text. A failure whose commit HEAD lacks counts from the commit that added its row,
// or else from the commit that an amend or a rebase has made of its own.
func (h history) recordsOf(text, addedBy string) (records []record) {
	rows, _ := parseTable(text) // a comment or a conflict's marker has no row
	for part, r := range rows {
		next := record{row: r, part: part, addedBy: addedBy}
		switch age := h.age(r.commit); {
		case age >= 0:
			next.since = h.commits[age]
		case r.needsAllTurns() && addedBy != "":
			next.since = addedBy
		case r.outcome == failed:
			next.since = rewriteOf(r.commit)
		case r.outcome != passed:
			continue
		}
		records = append(records, next)
	}
	return records
}

// ends reports whether the record is a pass that has got beyond a failure's seed, on the same commit or a later one.
// A failure without a place in HEAD's history may have come in by a squash, so it waits for a later run of this clone.
func (r record) ends(failure record, isNewer bool) bool {
	switch {
	case r.part != failure.part || r.outcome != passed || r.seed <= failure.seed:
		return false
	case r.since == "":
		return failure.since == "" && isNewer && isAncestor(failure.commit, r.commit)
	case failure.since == "" || failure.since == r.since:
		return isNewer
	}
	return isAncestor(failure.since, r.since)
}

// isOpen reports whether no pass ends a failure, among the older and the newer records.
func (r record) isOpen(older, newer []record) bool {
	return r.needsAllTurns() &&
		!slices.ContainsFunc(newer, func(pass record) bool { return pass.ends(r, true) }) &&
		!slices.ContainsFunc(older, func(pass record) bool { return pass.ends(r, false) })
}

// inForce returns the rows that count for HEAD: the stored ones, unless they hide an open failure.
func (h history) inForce(stored table, parts []part, tests []test) table {
	rows := maps.Clone(stored)
	for i, failure := range slices.Backward(h.records) {
		if !failure.isOpen(h.records[:i], h.records[i:]) {
			continue
		}
		for _, heir := range failure.heirs(parts, tests) {
			if heir.part == failure.part || heir.isOpen(nil, h.passesAfterMove(failure.part, heir.part)) {
				rows.restore(heir)
			}
		}
	}
	return rows
}

// passesAfterMove returns the passes of a part on commits whose table no longer has the part that is gone.
func (h history) passesAfterMove(gone, heir string) (passes []record) {
	for _, r := range h.records {
		if r.part == heir && r.outcome == passed && !hadPart(r.commit, gone) {
			passes = append(passes, r)
		}
	}
	return passes
}

func hadPart(commit, part string) bool {
	lines, _ := git("show", commit+":"+tableFile) // the commit may have no table
	return slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, part+" ") })
}

// restore puts an open failure back. Of several, the lowest seed runs first, so that its pass does not end the others.
func (t table) restore(failure record) {
	r := t.row(failure.part)
	if !r.needsAllTurns() {
		r = failure.row
	}
	r.seed = min(r.seed, failure.seed)
	t[failure.part] = r
}

// heirs returns a failure for the parts that must repeat it today. If its own part is gone, these are the parts that have
// one of its failed tests, or if it names none, the parts that are newer.
func (r record) heirs(parts []part, tests []test) (copies []record) {
	isGone := !slices.ContainsFunc(parts, func(p part) bool { return p.name == r.part })
	if !isGone && r.since != "" {
		return []record{r}
	}
	for _, p := range parts {
		own := slices.DeleteFunc(words(r.failedTests), func(name string) bool { return !p.hasTest(name, tests) })
		mayBeRenamed := isGone && r.failedTests == "" && !hadPart(cmp.Or(r.since, r.commit), p.name)
		hasItsTest := isGone && len(own) > 0
		if p.name == r.part || mayBeRenamed || hasItsTest {
			heir := r
			heir.part = p.name
			heir.failedTests = strings.Join(own, " ")
			copies = append(copies, heir)
		}
	}
	return copies
}
