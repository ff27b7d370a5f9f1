package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// formatTime formats an instant for sentences: UTC, to the second.
func formatTime(t autoscaling.Time) string { return t.Std().Truncate(time.Second).Format(time.RFC3339) }

// formatDuration formats a duration for sentences.
func formatDuration(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d >= day && d%day == 0:
		return countOf(int(d/day), "day")
	}
	return d.Round(time.Second).String()
}

// countOf returns "1 instance" or "2 instances".
func countOf[N int | int32 | int64](n N, thing string) string {
	if n == 1 {
		return fmt.Sprintf("1 %s", thing)
	}
	if strings.HasSuffix(thing, "ch") {
		thing += "e"
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// joinWords joins words as in a sentence: "a, b and c".
func joinWords(words []string) string {
	if n := len(words); n > 1 {
		return strings.Join(words[:n-1], ", ") + " and " + words[n-1]
	}
	return strings.Join(words, "")
}

// capitalize returns the text with a capital first letter.
func capitalize(s string) string {
	if strings.HasPrefix(s, "i-") { // an id keeps its case
		return "Instance " + s
	}
	if s == "" || s[0] < 'a' || s[0] > 'z' {
		return s
	}
	return string(s[0]-'a'+'A') + s[1:]
}

// uncapitalize is for a sentence that follows a colon. It leaves a word such as CPU alone.
func uncapitalize(s string) string {
	word, _, _ := strings.Cut(s, " ")
	if lower := strings.ToLower(word); capitalize(lower) == word {
		return lower + s[len(word):]
	}
	return s
}

// withReason appends the reason, if it is known.
func withReason(s, why string) string {
	if why == "" {
		return s
	}
	return s + ": " + why
}
