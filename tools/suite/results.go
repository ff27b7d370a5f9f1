package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

type stepResult struct {
	Name     string
	Time     time.Duration
	Passed   int
	Failures []string
	Skips    []string
}

func (s stepResult) verdict() string {
	if s.Failures != nil {
		return "FAILED"
	}
	return "passed"
}

type partResult struct {
	Name  string
	Time  time.Duration
	Steps []stepResult

	isEarlier bool // another run has recorded it
}

func failedPart(name string, err error) partResult {
	return partResult{Name: name, Steps: []stepResult{{Failures: []string{err.Error()}}}}
}

// total adds up the steps.
func (p partResult) total() stepResult {
	total := stepResult{Name: p.Name, Time: p.Time}
	for _, s := range p.Steps {
		total.Passed += s.Passed
		total.Failures = append(total.Failures, s.Failures...)
		total.Skips = append(total.Skips, s.Skips...)
	}
	return total
}

// cleanCommit returns the commit that the tree equals, or "".
func cleanCommit() string {
	changes, err := exec.Command("git", "status", "--porcelain").Output()
	if err != nil || len(changes) > 0 {
		return ""
	}
	commit, err := exec.Command("git", "rev-parse", "HEAD").Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(commit))
}

// hasDefaults reports whether no environment variable shortens a part, or gives it other programs or files.
func hasDefaults() bool {
	return !slices.ContainsFunc(words("AS_BINARIES AS_NEMESIS_BINARY COMPOSE_FILES FUZZ_TIME SOAK_TIME"), func(name string) bool {
		return os.Getenv(name) != ""
	})
}

func resultFile(commit, part string) string {
	return filepath.Join("var", "results", commit, part+".json")
}

func record(commit string, result partResult) error {
	file := resultFile(commit, result.Name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	text, err := json.Marshal(result)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

// passedEarlier returns the recorded result of a part, and whether it has passed. A damaged record counts as none.
func passedEarlier(commit, part string) (partResult, bool) {
	result := partResult{isEarlier: true}
	text, err := os.ReadFile(resultFile(commit, part))
	if err == nil {
		err = json.Unmarshal(text, &result)
	}
	return result, err == nil && result.Name == part && result.total().Failures == nil
}
