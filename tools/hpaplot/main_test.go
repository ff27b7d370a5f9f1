package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyWholeResultsAreDrawn(t *testing.T) {
	for content, want := range map[string]string{
		`{"scalers": [{"load": "cpu", "scaler": "<AS>", "isAS": true, "costs": [3600], "harms": [1]}]}`: "&lt;AS&gt;</text>",
		`{"scalers": [{"load": "cpu", "scaler": "AS", "costs": [3600]}]}`:                               `"AS" has 1 costs and 0 harms`,
		`{"rows": []}`: "it has no results",
		"":             "unexpected end of JSON input",
	} {
		file := filepath.Join(t.TempDir(), "results.json")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err := run([]string{file}, &out)
		if got := fmt.Sprint(out.String(), err); !strings.Contains(got, want) {
			t.Errorf("got %.700s, want %s", got, want)
		}
	}
}
