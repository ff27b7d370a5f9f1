package trace

import (
	"strings"
	"testing"
)

func TestTheCellsOfARowAreBounded(t *testing.T) {
	const rows = "2026-01-31T18:00:00Z,1\n2026-01-31T18:01:00Z,2"
	commas := strings.Repeat(",", 60_000)
	for name, c := range map[string]struct{ file, place string }{
		"first row":     {commas + commas + "\n" + rows, "f.csv:1:"},
		"later row":     {rows + commas + commas, "f.csv:2:"},
		"several lines": {rows + commas + "\"\n\"" + commas, "f.csv:2:"},
		"tabs":          {strings.Repeat("\t", 120_000), "f.csv:1:"},
	} {
		_, _, err := Read("f.csv", strings.NewReader(c.file), Options{})
		if err == nil || !strings.HasPrefix(err.Error(), c.place+" a row has at most 100000 cells") {
			t.Errorf("%s: %v", name, err)
		}
	}
	wide := rows + strings.Repeat(",", 99_998) + "\n" + commas
	if _, _, err := Read("f.csv", strings.NewReader(wide), Options{}); err != nil {
		t.Errorf("at the limit: %v", err)
	}
}
