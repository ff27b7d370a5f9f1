package internal_test

import (
	"regexp"
	"strings"
	"testing"
)

// numberedLevel matches "level 6", also across a line break, and with the word as the text of a link.
var numberedLevel = regexp.MustCompile(`(?i)\blevels?(\]\([^)]*\))?\s+\d+`)

func TestOnlyThePageOnUpgradesNamesAStateLevel(t *testing.T) {
	const upgradePage = "docs/operate/upgrade.md"
	files := markdownFiles(t)
	if !numberedLevel.MatchString(files[upgradePage]) {
		t.Fatalf("%s names no state level", upgradePage)
	}
	for name, text := range files {
		if name == upgradePage || !strings.HasPrefix(name, "docs/") {
			continue
		}
		for _, found := range numberedLevel.FindAllString(text, -1) {
			t.Errorf("%s names %q, but a release has one behaviour: upgrade steps belong in %s", name, found, upgradePage)
		}
	}
}
