package autoscaling

import (
	"strings"
	"testing"
)

func TestADumpWhosePipeHidesAFailureGetsAWarning(t *testing.T) {
	for _, test := range []struct {
		dump []string
		want bool
	}{
		{[]string{"sh", "-c", "pg_dump shop | gzip"}, true},
		{[]string{"gosu", "postgres", "/bin/bash", "-ec", "pg_dump shop|gzip"}, true},
		{[]string{"bash", "-c", "set -o pipefail; pg_dump shop | gzip"}, false},
		{[]string{"bash", "-o", "pipefail", "-c", "pg_dump shop | gzip"}, false},
		{[]string{"sh", "-c", "pg_dump shop || exit 1"}, false},
		{[]string{"su", "postgres", "-c", "pg_dump shop | gzip"}, true},
	} {
		warnings := GroupWarnings(&GroupSpec{Backup: &BackupPolicy{Dump: test.dump}})
		if got := strings.Contains(strings.Join(warnings, "\n"), "pipefail"); got != test.want {
			t.Errorf("%q: %q", test.dump, warnings)
		}
	}
}
