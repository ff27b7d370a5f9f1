package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyAWholeSeriesIsDrawn(t *testing.T) {
	whole := "group,second,offered,served\nfixed,0,9,9\n"
	for second := -45; second < 240; second++ {
		whole += fmt.Sprintf("tenfold,%d,60,30\n", second)
	}
	for content, want := range map[string]string{
		whole:                   `<path fill="#8fc1e3" d="M45 225V140H54V140H63`,
		whole + "tenfold,1":     "wrong number of fields",
		"":                      "it has 0 of the 220 seconds",
		whole + "tenfold,x,1,1": `line 288: strconv.Atoi: parsing "x"`,
	} {
		file := filepath.Join(t.TempDir(), "series.csv")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err := run([]string{file, file}, &out)
		if got := fmt.Sprint(out.String(), err); !strings.Contains(got, want) {
			t.Errorf("got %.700s, want %s", got, want)
		}
	}
}
