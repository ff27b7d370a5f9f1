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

var webPrefix = regexp.MustCompile(`(?i)\b(www)\.`)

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
	return webPrefix.ReplaceAllString(strings.TrimRight(s, "\n"), "${1}[.]")
}

// cutMark stands for the lines that Fit leaves out.
const cutMark = "\n(The rest is left out: the message would be too long.)"

// Fit returns as many of the first lines as fit into limit bytes, and says so if there are more. It cuts within a line
// only if the first one is too long.
func Fit(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	s = s[:limit-len(cutMark)]
	if end := strings.LastIndexByte(s, '\n'); end > 0 {
		s = s[:end]
	}
	return strings.ToValidUTF8(s, "") + cutMark
}
