package main

import "time"

type stepResult struct {
	Name     string
	Time     time.Duration
	Passed   int
	Depth    int // of the deepest subtest that has passed
	Failures []string
	Skips    []string

	FailedByItself bool // before any interrupt, which fails tests too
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
}

func failedPart(name string, err error) partResult {
	return partResult{Name: name, Steps: []stepResult{{Failures: []string{err.Error()}}}}
}

// total adds up the steps.
func (p partResult) total() stepResult {
	total := stepResult{Name: p.Name, Time: p.Time}
	for _, s := range p.Steps {
		total.Passed += s.Passed
		total.Depth = max(total.Depth, s.Depth)
		total.Failures = append(total.Failures, s.Failures...)
		total.Skips = append(total.Skips, s.Skips...)
		total.FailedByItself = total.FailedByItself || s.FailedByItself
	}
	return total
}

// testTime is the part's time without its installation, which only a first run has.
func (p partResult) testTime() time.Duration {
	if len(p.Steps) > 0 && p.Steps[0].Name == installStep {
		return p.Time - p.Steps[0].Time
	}
	return p.Time
}
