// Package accesstest keeps the generated tables in docs/ as the tests have them.
package accesstest

import (
	"os"
	"strings"
	"testing"
)

const tableEnds = "\n<!-- end of the table -->"

// CheckTable compares a table of the page with what command generates. With update it writes the table.
func CheckTable(t *testing.T, page, command, table string, update bool) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	tableBegins := "<!-- The table is generated: " + command + " -->\n\n"
	before, rest, begins := strings.Cut(string(text), tableBegins)
	_, after, ends := strings.Cut(rest, tableEnds)
	if !begins || !ends {
		t.Fatalf("%s has no place for the table", page)
	}
	current := before + tableBegins + table + tableEnds + after
	if update {
		if err := os.WriteFile(page, []byte(current), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if current != string(text) {
		t.Errorf("%s has another table: run %s", page, command)
	}
}
