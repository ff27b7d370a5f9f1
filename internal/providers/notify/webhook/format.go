package webhook

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/inert"
)

// render returns the body of a request and its type. A message for people has at most limit bytes.
func render(f autoscaling.WebhookFormat, n providers.Notice, limit int) (body []byte, mediaType string, err error) {
	switch f {
	case autoscaling.FormatSlack:
		// The text is a block of code. Slack, Mattermost and others differ in what they parse in such a block, so
		// everything is also made harmless by itself.
		const fence = "\n```"
		head := fitTitle(n, limit/2, chatLine) + fence + "\n"
		message := head + fitText(n, limit-len(head)-len(fence), chatLines) + fence
		body, err = json.Marshal(map[string]string{"text": message})
		return body, "application/json", err
	case autoscaling.FormatText:
		head := fitTitle(n, limit/2, unmention) + "\n\n"
		message := head + fitText(n, limit-len(head)-len("\n"), unmention) + "\n"
		return []byte(message), "text/plain; charset=utf-8", nil
	}
	body, err = encode(n)
	return body, contentType, err
}

// gap is a space of no width. It ends a word for a parser, and not for the reader.
const gap = "\u200b"

var (
	markup = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "```", "'''", "](", "]"+gap+"(")
	// An @ after a letter or a digit, as in an image's digest, begins no mention.
	mention = regexp.MustCompile(`(^|[^\pL\pN])(@+)([\pL\pN])`)
	// Slack links a bare domain, too.
	domainDot = regexp.MustCompile(`\.(\pL\pL)`)
)

func unmention(s string) string { return mention.ReplaceAllString(s, "${1}${2}"+gap+"${3}") }

func chatLines(s string) string {
	lines := strings.Split(s, "\n")
	for n, line := range lines {
		lines[n] = chatLine(line)
	}
	return strings.Join(lines, "\n")
}

func chatLine(line string) string {
	if !inert.IsCommand(line) {
		line = domainDot.ReplaceAllString(line, "."+gap+"${1}")
	}
	return unmention(markup.Replace(line))
}
