// Package transcript compares the output that a page of the manual shows with what a command prints. A page may leave
// out lines and the ends of lines, and marks that with "...".
package transcript

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// varying matches what differs from run to run. It is removed from both the page and the real output.
var varying = regexp.MustCompile(strings.Join([]string{
	// Ids of instances, jobs and requests, times, durations and addresses.
	`\b[ij]-[0-9a-f]{17}\b`,
	`\b[0-9a-f]{8}-[0-9a-f.-]{27,}`,
	`(\d{4}-\d\d-\d\dT)?\d\d:\d\d:[\d.]+Z?`,
	`\d{8}T\d{6}Z`,
	`\b(\d[\d.]*(ms|s|m|h))+\b`,
	`\b127(\.\d+){3}(:\d+)?`,
	// Digests, tokens, and the numbers of activities.
	`\b[0-9a-f]{64}\b`,
	`\bas_[0-9a-f]{8}_\S*`,
	`/\d+ SCALE_`,
	// What is measured, or computed from measurements. A busy host may not be measured in time.
	` CPU-USED .*`,
	`\b\d+/\d{4}\b|,UNLIMITED`, // the sizes of hosts, and their limits, are those of the computer
	`an hour\) stays: .*`,
	`CPU is at [\d.]+ %`,
	`(recommendation,|would recommend) \d.*`,
	`; too little traffic .*`,
	`REQ/S .*|[\d.]+ +[\d.]+ +\d+ms$`,
	// The states of a refresh that may pass before asctl sees them. It prints a failure in the first that it sees.
	`^\w+ refresh \d+ (CANARY|REPLACING|BAKING),.*`,
	`: i-[0-9a-f]{17} failed: .*`,
	// All of a resource's JSON after its name. The encoder varies its spaces from build to build.
	`, ?"ari":.*`,
	// The mark of an omission.
	`\.\.\.$`,
}, "|"))

// stableLines returns the lines of an output without what varies, with one space after each word.
func stableLines(output string) (lines []string) {
	for line := range strings.SplitSeq(output, "\n") {
		words := strings.Fields(varying.ReplaceAllString(line, ""))
		if len(words) > 0 {
			lines = append(lines, strings.Join(words, " ")+" ")
		}
	}
	return lines
}

// Compare checks that each shown line starts a printed line, in the same order.
func Compare(shown, printed string) error {
	rest := stableLines(printed)
	for _, want := range stableLines(shown) {
		found := slices.IndexFunc(rest, func(line string) bool { return strings.HasPrefix(line, want) })
		if found < 0 {
			return fmt.Errorf("the page shows %q, but the command prints:\n%s", want, printed)
		}
		rest = rest[found+1:]
	}
	return nil
}
