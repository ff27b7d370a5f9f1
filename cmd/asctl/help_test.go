package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestHelpListsEverydayCommandsFirst(t *testing.T) {
	help := run(t, newFake(), "", "--help").out.String()
	sections := regexp.MustCompile(`(?m)^(\w.*):\n((?:  [a-z-]+  +[A-Z].*\n|  notification-target .*\n)+)`).FindAllStringSubmatch(help, -1)
	if len(sections) < 2 {
		t.Fatalf("the commands are not divided:\n%s", help)
	}
	for _, test := range []struct {
		section []string
		title   string
		want    []string
	}{
		{sections[0], "Everyday commands", []string{"apply", "diff", "doctor", "example", "explain", "group", "instance", "top"}},
		// A new command is listed here until it is given a section.
		{sections[len(sections)-1], "Additional Commands", []string{"completion", "help", "schema", "version"}},
	} {
		var names []string
		for line := range strings.Lines(test.section[2]) {
			names = append(names, strings.Fields(line)[0])
		}
		if test.section[1] != test.title || !slices.Equal(names, test.want) {
			t.Errorf("%s has %v, want %s with %v", test.section[1], names, test.title, test.want)
		}
	}
}

func TestTheFlagsOfAGroupAreDividedWithTheSizeFirst(t *testing.T) {
	help := run(t, newFake(), "", "group", "create", "--help").out.String()
	if !regexp.MustCompile(`edge/web\n\nSize:\n +--min .*\n +--max `).MatchString(help) {
		t.Errorf("the size is not first:\n%s", help)
	}
	// A new flag is listed here until it is given a section.
	others := regexp.MustCompile(`(?s)Other flags:.*?\n\n`).FindString(help)
	want := []string{"--deletion-protection", "--help", "--label", "--propagate-label"}
	if got := regexp.MustCompile(`--[a-z-]+`).FindAllString(others, -1); !slices.Equal(got, want) {
		t.Errorf("%v have no section, want %v", got, want)
	}
}
