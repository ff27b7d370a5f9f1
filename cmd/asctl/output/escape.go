package output

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Escape returns a text that cannot send commands to a terminal, nor look like another text: control characters other than
// line breaks and tabs become escapes such as \x1b, and invisible ones escapes such as \u202e.
func Escape(s string) string {
	return escape(s, func(r rune) string {
		if isCommand(r) {
			return fmt.Sprintf(`\x%02x`, r)
		}
		return codePoint(r)
	})
}

// EscapeInvisible is Escape for a text that has colors of asctl's own: it keeps control characters.
func EscapeInvisible(s string) string {
	return escape(s, func(r rune) string {
		if isCommand(r) {
			return string(r)
		}
		return codePoint(r)
	})
}

// escapeJSON escapes what JSON allows in strings, from DEL on. The document means the same.
func escapeJSON(document string) string {
	return escape(document, func(r rune) string {
		if utf16.RuneLen(r) == 1 {
			return codePoint(r)
		}
		high, low := utf16.EncodeRune(r)
		return codePoint(high) + codePoint(low)
	})
}

// codePoint returns the escape of Go and YAML.
func codePoint(r rune) string {
	if r > 0xffff {
		return fmt.Sprintf(`\U%08x`, r)
	}
	return fmt.Sprintf(`\u%04x`, r)
}

func escape(s string, spell func(rune) string) string {
	if !strings.ContainsFunc(s, isUnseen) {
		return s
	}
	var b strings.Builder
	for at, r := range s {
		if isUnseen(r) && !isOrthographic(s, at) {
			b.WriteString(spell(r))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func isUnseen(r rune) bool { return isCommand(r) || isInvisible(r) }

func isCommand(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\r' && r != '\t' }

// isInvisible reports whether a character has no glyph. It may still join, break or reorder those around it.
func isInvisible(r rune) bool {
	if r < utf8.RuneSelf || unicode.Is(unicode.Prepended_Concatenation_Mark, r) {
		return false
	}
	return unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// orthographic has the joiners, separators and marks of direction that Persian, Hindi, Thai, Hebrew, emoji and others are
// written with. Overrides, embeddings and isolates are not among them: these reorder the rest of a line.
const orthographic = "\u034f\u061c\u180e\u200b\u200c\u200d\u200e\u200f"

// isOrthographic reports whether the invisible character at a position is such a one, beside a character beyond Latin.
func isOrthographic(s string, at int) bool {
	r, size := utf8.DecodeRuneInString(s[at:])
	if !strings.ContainsRune(orthographic, r) && !unicode.Is(unicode.Variation_Selector, r) {
		return false
	}
	before, _ := utf8.DecodeLastRuneInString(s[:at])
	after, _ := utf8.DecodeRuneInString(s[at+size:])
	return isBeyondLatin(before) || isBeyondLatin(after)
}

func isBeyondLatin(r rune) bool {
	return r >= utf8.RuneSelf && r != utf8.RuneError && !unicode.Is(unicode.Latin, r) && !isUnseen(r)
}
