package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func repositorySource(t *testing.T) source {
	t.Helper()
	code, err := readSource(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	return code
}

func TestPageIsCurrent(t *testing.T) {
	fresh, err := page(repositorySource(t), wordsFile)
	if err != nil {
		t.Fatal(err)
	}
	committed, err := os.ReadFile("../../docs/reference/removals.md")
	if err != nil {
		t.Fatal(err)
	}
	if fresh != string(committed) {
		t.Error("docs/reference/removals.md is not current: run tools/generate.sh")
	}
}

func TestWordsMustFollowTheCode(t *testing.T) {
	for complaint, change := range map[string]func(*source){
		"the cause Novel needs one row": func(s *source) { s.causes = append(s.causes, "Novel") },
		"has no cause ScaleIn":          func(s *source) { s.causes = s.causes[1:] },
		"Window, Novel, in this order":  func(s *source) { s.holds = append(s.holds, "Novel") },
		"Finish, Go, in this order":     func(s *source) { slices.Reverse(s.actions) },
		"the cause Age quotes":          func(s *source) { s.messages = strings.ReplaceAll(s.messages, "older than", "past") },
	} {
		code := repositorySource(t)
		change(&code)
		if _, err := page(code, wordsFile); err == nil || !strings.Contains(err.Error(), complaint) {
			t.Errorf("got %v, want an error with %q", err, complaint)
		}
	}
}
