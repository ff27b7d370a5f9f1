package month

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// outcomeRow matches a row of the table that ends a failed apply: the service, whether its version is new, its state.
var outcomeRow = regexp.MustCompile(`(?m)^(\S+) +(?:\S+@\d+|-) +(yes|no) +(.*)$`)

// settledState matches the state of a service that no deploy changes, and whose containers all have its version.
var settledState = regexp.MustCompile(`^\d+ of \d+ in service$`)

// checkOutcome compares the table of a failed apply with the containers. before has those from before the apply.
func (m *month) checkOutcome(p project, applied result, before []container) {
	_, table, hasTable := strings.Cut(applied.output, "\nSERVICE ")
	if !hasTable {
		if applied.says("\nasctl: service ") && applied.code == 1 && applied.says(" updated\n") {
			m.broken(isReady, "the apply of step %d has failed halfway, and does not say what runs", m.step)
		}
		return
	}
	rows := map[string][]string{}
	for _, row := range outcomeRow.FindAllStringSubmatch(table, -1) {
		rows[row[1]] = row
	}
	for _, s := range p.services {
		row := rows[s.name]
		if row == nil {
			m.broken(isReady, "the table of the failed apply lacks %s", s.name)
			continue
		}
		if s.isTask || !settledState.MatchString(row[3]) {
			continue
		}
		var fault string
		within(readyLag, func() bool {
			fault = whyNotAsShown(p.identity(s), row[2] == "yes", before, m.containers())
			return fault == ""
		})
		if fault != "" {
			m.broken(isReady, "a failed apply has printed %q, but %s", row[0], fault)
		}
	}
}

func whyNotAsShown(want identity, isNew bool, before, running []container) string {
	had := containersOf(want.groupID, before)
	for _, c := range containersOf(want.groupID, running) {
		ranBefore := slices.ContainsFunc(had, func(old container) bool { return old.identity == c.identity })
		if isNew && c.identity != want {
			return fmt.Sprintf("%s runs in place of %s", c.identity, want)
		}
		if !isNew && !ranBefore && len(had) > 0 {
			return fmt.Sprintf("%s has not run before", c.identity)
		}
	}
	return ""
}
