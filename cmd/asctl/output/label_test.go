package output

import (
	"strings"
	"testing"
)

func TestNoTableSendsCommandsToTheTerminal(t *testing.T) {
	var b strings.Builder
	err := WriteTable(&b, [][]string{{"NAME", "MAX"}, {"a\x1b\rb", "1"}}, Style{})
	if want := "NAME     MAX\na\\x1b b  1\n"; err != nil || b.String() != want {
		t.Errorf("got %q, %v; want %q", b.String(), err, want)
	}
}
