package cluster_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A transcript is a code block of the type "console" in a page of the manual: commands after "$ ", each followed by
// what it prints. A page may leave out lines and the ends of lines, and marks that with "...".
var transcript = regexp.MustCompile("(?ms)^```console\n(.*?)^```")

// varying matches what differs from run to run. It is removed from both the page and the real output.
var varying = regexp.MustCompile(strings.Join([]string{
	// Ids of instances and of requests, times, durations and addresses.
	`\bi-[0-9a-f]{17}\b`,
	`\b[0-9a-f]{8}-[0-9a-f.-]{27,}`,
	`(\d{4}-\d\d-\d\dT)?\d\d:\d\d:[\d.]+Z?`,
	`\b(\d[\d.]*(ms|s|m|h))+\b`,
	`\b127(\.\d+){3}(:\d+)?`,
	`CPU is at [\d.]+ %`,
	// What is computed from measurements.
	`(recommendation,|would recommend) \d.*`,
	`; too little traffic .*`,
	`REQ/S .*|[\d.]+ +[\d.]+ +\d+ms$`,
	// The states of a refresh that may pass before asctl sees them. It prints a failure in the first that it sees.
	`^web refresh \d+ (CANARY|REPLACING|BAKING),.*`,
	`: i-[0-9a-f]{17} failed: .*`,
	// The mark of an omission.
	`\.\.\.$`,
}, "|"))

// shownCommand is a command of a transcript.
type shownCommand struct {
	line   string
	output string
}

// shownCommands returns the commands of all transcripts in the text.
func shownCommands(text string) (commands []shownCommand) {
	for _, block := range transcript.FindAllStringSubmatch(text, -1) {
		joined := strings.ReplaceAll("\n"+block[1], "\\\n", "")
		for _, part := range strings.Split(joined, "\n$ ")[1:] {
			line, output, _ := strings.Cut(part, "\n")
			commands = append(commands, shownCommand{line: line, output: output})
		}
	}
	return commands
}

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

// compareOutput checks that each shown line starts a printed line, in the same order.
func compareOutput(shown, printed string) error {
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

func TestShownOutputMayDifferOnlyInWhatVaries(t *testing.T) {
	const printed = "NAME  STATE  SIZE  AGE\nweb/i-0123456789abcdef0  IN_SERVICE  20  1m5s\ndone\n"
	for shown, isSame := range map[string]bool{
		"web/i-fedcba9876543210f IN_SERVICE 20 3s": true,
		"NAME STATE ...\n...\ndone":                true,
		"web/i-0123456789abcdef0 PENDING 20 1m5s":  false,
		"web/i-0123456789abcdef0 IN_SERVICE 2":     false,
		"done\nNAME":                               false,
		"done\ndone":                               false,
	} {
		if err := compareOutput(shown, printed); (err == nil) != isSame {
			t.Errorf("%q: got %v, want a match: %t", shown, err, isSame)
		}
	}
}
