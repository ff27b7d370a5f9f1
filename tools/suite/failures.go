package main

import (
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
	part  string
	since string // the commit of HEAD's history from which it counts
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

// recordsOf returns the results in the text that count for HEAD. A failure whose commit was rewritten counts from the
// commit that added its row, or else from where the rewrite began.
func (h history) recordsOf(text, addedBy string) (records []record) {
	rows, _ := parseTable(text) // a comment or a conflict's marker has no row
	for part, r := range rows {
		if age := h.age(r.commit); age >= 0 {
			records = append(records, record{row: r, part: part, since: h.commits[age]})
		} else if r.needsAllTurns() && addedBy != "" {
			records = append(records, record{row: r, part: part, since: addedBy})
		} else if r.outcome == failed && wasRewritten(r.commit) {
			base, _ := git("merge-base", r.commit, "HEAD") // both follow the release
			records = append(records, record{row: r, part: part, since: strings.Join(base, "")})
		}
	}
	return records
}

// ends reports whether the record is a pass that has got beyond a failure's seed, on the same commit or a later one.
func (r record) ends(failure record) bool {
	if r.part != failure.part || r.outcome != passed || r.seed <= failure.seed {
		return false
	}
	return r.since == failure.since || isAncestor(failure.since, r.since)
}

// openFailures returns the failed and unfinished runs that no pass has ended, the newest first. On one commit, the order
// of the records decides.
func openFailures(records []record) (open []record) {
	for i, failure := range slices.Backward(records) {
		if !failure.needsAllTurns() {
			continue
		}
		endsOnLaterCommit := func(r record) bool { return r.since != failure.since && r.ends(failure) }
		endsAfterwards := func(r record) bool { return r.ends(failure) }
		if !slices.ContainsFunc(records[i:], endsAfterwards) && !slices.ContainsFunc(records[:i], endsOnLaterCommit) {
			open = append(open, failure)
		}
	}
	return open
}

// inForce returns the rows that count for HEAD: the stored ones, unless they hide an open failure.
func (h history) inForce(stored table, parts []part, tests []test) table {
	records := slices.Concat(h.records, h.recordsOf(string(stored.text()), ""))
	rows := maps.Clone(stored)
	for _, failure := range openFailures(records) {
		if slices.ContainsFunc(parts, func(p part) bool { return p.name == failure.part }) {
			rows.restore(failure)
			continue
		}
		for _, heir := range failure.heirs(parts, tests) {
			isEnded := slices.ContainsFunc(records, func(r record) bool { return r.since != heir.since && r.ends(heir) })
			if !isEnded {
				rows.restore(heir)
			}
		}
	}
	return rows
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

// heirs returns a copy of a failure for each part that now has one of its failed tests.
func (r record) heirs(parts []part, tests []test) (copies []record) {
	for _, p := range parts {
		own := slices.DeleteFunc(words(r.failedTests), func(name string) bool { return !p.hasTest(name, tests) })
		if len(own) > 0 {
			heir := r
			heir.part = p.name
			heir.failedTests = strings.Join(own, " ")
			copies = append(copies, heir)
		}
	}
	return copies
}
