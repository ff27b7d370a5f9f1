// Package inert prepares the text of a notice for programs that show it to people. The text quotes what users and their
// programs wrote, and none of that may become a link, a mention or a line of a protocol.
package inert

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/asctl/as/internal/autoscaling/text"
)

// maxTitle bounds a title, in bytes.
const maxTitle = 250

var (
	webPrefix = regexp.MustCompile(`(?i)\b(www)\.`)
	// Mail readers also link a domain with a path.
	lastDot = regexp.MustCompile(`\.(\pL{2,}(:\d+)?[/?])`)
	command = regexp.MustCompile(`^ +do: +asctl `)
)

// IsCommand reports whether a line has the command that an alert advises. People copy it, so its names stay whole.
func IsCommand(line string) bool { return command.MatchString(line) }

// Title returns one short line without links.
func Title(s string) string {
	return text.Short(Text(strings.Join(strings.Fields(s), " ")), maxTitle)
}

// Text returns lines without control characters. Links are changed visibly, as in http[:]//example.com, so that
// whoever copies one can repair it.
func Text(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case r == '\n':
			return r
		case unicode.IsSpace(r):
			return ' '
		case unicode.IsControl(r), unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, s)
	s = strings.ReplaceAll(s, "://", "[:]//")
	lines := strings.Split(strings.TrimRight(s, "\n"), "\n")
	for n, line := range lines {
		if !IsCommand(line) {
			lines[n] = lastDot.ReplaceAllString(webPrefix.ReplaceAllString(line, "${1}[.]"), "[.]${1}")
		}
	}
	return strings.Join(lines, "\n")
}

const (
	// cutMark stands for the lines that Fit leaves out.
	cutMark   = "\n(Lines are left out here: the message would be too long.)"
	maxEnding = 300 // bytes
)

// ending returns the last paragraphs of s, or else its last line, as far as they fit into maxEnding.
func ending(s string) string {
	s = s[max(0, len(s)-maxEnding):]
	if start := strings.Index(s, "\n\n"); start >= 0 {
		return s[start:]
	}
	if start := strings.LastIndexByte(s, '\n'); start >= 0 {
		return s[start:]
	}
	return ""
}

// Fit returns as many of the first lines as fit into limit bytes, and says so if there are more. It keeps a short
// ending, where an alert counts the findings that it does not list or holds back. It cuts within a line only if the
// first one is too long. The limit must be at least 400.
func Fit(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	tail := cutMark + ending(s)
	s = s[:limit-len(tail)]
	if end := strings.LastIndexByte(s, '\n'); end > 0 {
		s = s[:end]
	}
	return strings.ToValidUTF8(s, "") + tail
}
