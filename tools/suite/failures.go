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

	isGuess bool // the fault may have come after that commit, so an earlier run proves nothing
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
// or else from the commit that may have brought its change.
func (h history) recordsOf(text, addedBy string) (records []record) {
	rows, _ := parseTable(text) // a comment or a conflict's marker has no row
	for part, r := range rows {
		next := record{row: r, part: part}
		switch age := h.age(r.commit); {
		case age >= 0:
			next.since = h.commits[age]
		case r.needsAllTurns() && addedBy != "":
			next.since = addedBy
		case r.outcome == failed:
			next.since = rewriteOf(r.commit)
			if next.since == "" {
				next.since = firstTraceOf(r.commit)
				next.isGuess = true
			}
		}
		if next.since != "" {
			records = append(records, next)
		}
	}
	return records
}

// ends reports whether the record is a pass of a failure's seed, on the same commit or a later one.
func (r record) ends(failure record, isNewer bool) bool {
	if r.part != failure.part || r.outcome != passed || r.seed != failure.seed+1 {
		return false
	}
	needsNewer := failure.isGuess || failure.since == r.since
	if needsNewer && !isNewer {
		return false
	}
	return isAncestor(failure.since, r.since)
}

// isOpen reports whether no pass ends a failure, among the older and the newer records.
func (r record) isOpen(older, newer []record) bool {
	return r.needsAllTurns() &&
		!slices.ContainsFunc(newer, func(pass record) bool { return pass.ends(r, true) }) &&
		!slices.ContainsFunc(older, func(pass record) bool { return pass.ends(r, false) })
}

// inForce returns the rows that count for HEAD: the stored ones, unless they hide an open failure. It fails for a failure
// that no part would repeat.
func (h history) inForce(stored table, parts []part, tests []test) (table, error) {
	if err := stored.checkOrphans(parts, tests); err != nil {
		return nil, err
	}
	var newer []record // a newer row of the same run has the user's corrections
	for part, r := range stored {
		newer = append(newer, record{row: r, part: part})
	}
	rows := maps.Clone(stored)
	for i, failure := range slices.Backward(h.records) {
		isGone := !slices.ContainsFunc(parts, func(p part) bool { return p.name == failure.part })
		isCorrected := slices.ContainsFunc(newer, func(r record) bool {
			isItsPart := r.part == failure.part || isGone
			return isItsPart && r.outcome == failure.outcome && r.commit == failure.commit && r.seed == failure.seed
		})
		newer = append(newer, failure)
		if isCorrected || !failure.isOpen(h.records[:i], h.records[i:]) {
			continue
		}
		if isGone && failure.outcome == unfinished {
			continue
		}
		if err := (table{failure.part: failure.row}).checkOrphans(parts, tests); err != nil {
			return nil, err
		}
		if !rows.row(failure.part).needsAllTurns() {
			rows[failure.part] = failure.row
		}
	}
	return rows, nil
}
