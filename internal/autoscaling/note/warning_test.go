package note

import (
	"strings"
	"testing"
)

func TestAWordingThatSaysWarningIsOne(t *testing.T) {
	for code := range wordings {
		n := newNote(code, nil)
		want := strings.HasPrefix(n.String(), "warning: ") || code == "HOOK_JOB_FAILED"
		if n.IsWarning() != want {
			t.Errorf("%s: IsWarning is %t", code, n.IsWarning())
		}
	}
}
