package manifest

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// secretPatterns match a signing secret and the password in a URL. The second group is the secret.
var secretPatterns = []*regexp.Regexp{
	regexp.MustCompile(`(whsec_)([\w+/=-]+)`),
	regexp.MustCompile(`(://[^\s/:@]*:)([^\s@]+)@`),
}

// hideSecrets puts a star in the place of each character of a secret, so that a mark below the text stays in its place.
// Mistakes in manifests end up in the logs of builds.
func hideSecrets(text string) string {
	for _, pattern := range secretPatterns {
		text = pattern.ReplaceAllStringFunc(text, func(match string) string {
			parts := pattern.FindStringSubmatch(match)
			return parts[1] + strings.Repeat("*", utf8.RuneCountInString(parts[2])) + match[len(parts[1])+len(parts[2]):]
		})
	}
	return text
}
