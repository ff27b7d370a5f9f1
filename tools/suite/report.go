package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// report ends a run with its skips, its failures and the time of each step. It returns an error if a part has failed.
func report(out io.Writer, results []partResult) error {
	var failedParts []string
	var run partResult
	for _, p := range results {
		run.Steps = append(run.Steps, p.Steps...)
		printSkips(out, p.total())
	}
	for _, p := range results {
		if failures := p.total().Failures; failures != nil {
			failedParts = append(failedParts, p.Name)
			fmt.Fprintf(out, "\nFailed in %s (%s):\n  %s\n", p.Name, logFile(p.Name), strings.Join(failures, "\n  "))
		}
	}
	printTable(out, results)
	total := run.total()
	fmt.Fprintf(out, "\n%d passed, %d failed, %d skipped\n", total.Passed, len(total.Failures), len(total.Skips))
	if failedParts != nil {
		return fmt.Errorf("failed: %s", strings.Join(failedParts, ", "))
	}
	return nil
}

func printSkips(out io.Writer, part stepResult) {
	if part.Skips == nil {
		return
	}
	counts := map[string]int{}
	for _, skip := range part.Skips {
		counts[skip]++
	}
	fmt.Fprintf(out, "\nSkipped in %s:\n", part.Name)
	for _, skip := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(out, "%3d × %s\n", counts[skip], skip)
	}
}

func printTable(out io.Writer, results []partResult) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "\nPART\tMINUTES\tPASSED\tSKIPPED\tRESULT")
	row := func(name string, s stepResult, verdict string) {
		fmt.Fprintf(table, "%s\t%.1f\t%d\t%d\t%s\n", name, s.Time.Minutes(), s.Passed, len(s.Skips), verdict)
	}
	for _, p := range results {
		total := p.total()
		row(p.Name, total, total.verdict())
		if len(p.Steps) > 1 {
			for _, s := range p.Steps {
				row("  "+s.Name, s, s.verdict())
			}
		}
	}
}
