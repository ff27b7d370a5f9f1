package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestAnErrorNamesATabOrANoBreakSpace(t *testing.T) {
	for text, want := range map[string]string{
		"providers:\n\tcompute: {}\n":           "line 2 is indented with a tab",
		"providers:\n\u00a0\u00a0compute: {}\n": "line 2 has a no-break space",
		"# a\u00a0comment\nnode-id:\u00a0n1\n":  "line 2 has a no-break space",
	} {
		c := Config{File: filepath.Join(t.TempDir(), "asserver.yaml")}
		if err := os.WriteFile(c.File, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.readFile(new(pflag.FlagSet)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
