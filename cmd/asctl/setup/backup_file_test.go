package setup

import (
	"strings"
	"testing"
)

func TestNothingInTheBackupFileIsIgnored(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "is empty",
		"```yaml\n{}\n```\n":               "remove the lines",
		"Tested: [a]\n":                    "line 1: field Tested",
		"options: a=b\n---\ntested: [a]\n": "second document",
		"tested:\n\u00a0\u00a0- a\n":       "no-break space",
	} {
		var u up
		u.dir = directory(t.TempDir())
		if err := u.dir.write(backupFile, []byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := u.readRepository(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}
