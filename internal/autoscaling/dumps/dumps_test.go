package dumps

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestTheCommandsOfEveryReleaseAreRecognized(t *testing.T) {
	for d := range databases {
		for _, command := range [][]string{d.PolicyDump(), d.Restore()} {
			if policyDigests[digest(command)] != d || Of(command) != d {
				t.Errorf("a script of %s has changed: add %s to policyDigests, and keep the others", d, digest(command))
			}
			if got := Of(append(command, "more")); got != "" {
				t.Errorf("a team's own command counts as %s", got)
			}
		}
	}
	known := slices.Collect(maps.Keys(policyDigests))
	for _, released := range []string{"fa09a3bd641c", "550b9481966a", "658c09310ecd", "a6882796de5b"} {
		if !slices.ContainsFunc(known, func(sum string) bool { return strings.HasPrefix(sum, released) }) {
			t.Errorf("policies still have the command with the digest %s", released)
		}
	}
}
