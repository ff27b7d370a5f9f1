package main

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/asctl/as/test/tier"
)

func TestThePictureFitsTheTerminal(t *testing.T) {
	tier.Long(t)
	head := []string{"AS demo", strings.Repeat("long ", 30), "", "cluster", "capacity", "load"}
	lines := func(n int) []string { return slices.Repeat([]string{strings.Repeat("x", 100)}, n) }
	for _, test := range []struct{ instances, events, width, height, want int }{
		{2, 1, 80, 24, 11}, {8, 50, 80, 24, 23}, {40, 50, 80, 24, 23}, {40, 50, 130, 45, 44}, {3, 0, 80, 24, 11},
	} {
		got := fit(head, lines(test.instances), lines(test.events), test.width, test.height)
		if len(got) != test.want || got[0] != head[0] || got[5] != "load" {
			t.Errorf("%+v: %d lines:\n%s", test, len(got), strings.Join(got, "\n"))
		}
		for _, line := range got {
			if utf8.RuneCountInString(line) > test.width {
				t.Errorf("%+v: a line has %d columns", test, utf8.RuneCountInString(line))
			}
		}
	}
}
