package plan

import (
	"net/url"
	"regexp"
	"strings"
)

// Lengths in bytes, each the least for what its comment says.
const (
	minCredential     = 3   // a value is hidden where it is a word
	tellingCredential = 6   // a value is hidden within words, too
	credentialWindow  = 8   // a part of a value is hidden
	minCutMessage     = 300 // a provider may have cut a message
)

// quoting are the bytes that shells and quotations add to a value, or take from it. Comparisons skip them.
const quoting = "\\\"' \t\r\n"

func unquoted(s string) string {
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(quoting, r) }), "")
}

// credentials are unquoted values. Unlike providers.Mask, they are found in a message that is already quoted and cut.
type credentials []string

// credentialsIn returns the value, and the parts that a program may print alone: its words, and the password of a URL.
func credentialsIn(value string) (found credentials) {
	parts := []string{value}
	if words := strings.Fields(value); len(words) > 1 {
		parts = append(parts, words...)
	}
	if address, err := url.Parse(value); err == nil {
		password, _ := address.User.Password()
		parts = append(parts, password)
	}
	for _, part := range parts {
		if bare := unquoted(part); len(bare) >= minCredential {
			found = append(found, bare)
		}
	}
	return found
}

// hide returns the message with *** in the place of each run of credentials.
func (c credentials) hide(message string) string {
	if len(c) == 0 {
		return message
	}
	var offsets []int // in the message, of each byte of bare
	for n := range len(message) {
		if strings.IndexByte(quoting, message[n]) < 0 {
			offsets = append(offsets, n)
		}
	}
	bare := strings.TrimSuffix(unquoted(message), "…")
	var out strings.Builder
	written := 0 // bytes of the message that are copied or hidden
	for n := range len(bare) {
		for _, value := range c {
			length := matchCredential(bare[n:], value, len(message) >= minCutMessage)
			if length == 0 {
				continue
			}
			start := offsets[n]
			end := offsets[n+length-1] + 1
			if length < tellingCredential && !isWord(message, start, end) {
				continue
			}
			if start > written || written == 0 {
				out.WriteString(message[written:start] + "***")
			}
			written = max(written, end)
		}
	}
	return strings.ToValidUTF8(out.String()+message[written:], "")
}

// matchCredential returns how many bytes at the start of rest give the value away.
func matchCredential(rest, value string, mayBeCut bool) int {
	length := min(len(value), credentialWindow)
	switch {
	case len(rest) >= length && strings.Contains(value, rest[:length]):
		return length
	case mayBeCut && len(rest) >= minCredential && strings.HasPrefix(value, rest):
		return len(rest)
	}
	return 0
}

var (
	// beforeWord also matches an option such as -p and an escape such as \n.
	beforeWord = regexp.MustCompile(`(^|\W|\W-\w|\\\w)$`)
	afterWord  = regexp.MustCompile(`^(\W|$)`)
)

func isWord(message string, start, end int) bool {
	return beforeWord.MatchString(message[max(0, start-len(" -p")):start]) && afterWord.MatchString(message[end:])
}
