package webhook

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/inert"
)

// maxMessage bounds a message for people, in bytes. Beyond 4,000 characters Slack splits a message, which would end its
// block of code, and beyond 4,096 bytes ntfy makes it an attachment.
const maxMessage = 4000

// render returns the body of a request and its type.
func render(format autoscaling.WebhookFormat, n providers.Notice) (body []byte, mediaType string, err error) {
	switch format {
	case autoscaling.FormatSlack:
		body, err = json.Marshal(map[string]string{"text": slackText(n)})
		return body, "application/json", err
	case autoscaling.FormatText:
		message := inert.Title(n.Title) + "\n\n" + inert.Text(n.Text)
		return []byte(inert.Fit(unmention(message), maxMessage) + "\n"), "text/plain; charset=utf-8", nil
	}
	body, err = encode(n)
	return body, contentType, err
}

// slackText returns the title, and the text as a block of code. Slack, Mattermost and others differ in what they parse
// in such a block, so everything is also made harmless by itself.
func slackText(n providers.Notice) string {
	const fence = "```"
	title := chatLine(inert.Title(n.Title))
	var lines []string
	for line := range strings.SplitSeq(inert.Text(n.Text), "\n") {
		lines = append(lines, chatLine(line))
	}
	room := maxMessage - len(title) - 2*len(fence+"\n\n")
	return title + "\n" + fence + "\n" + inert.Fit(strings.Join(lines, "\n"), room) + "\n" + fence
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

func chatLine(line string) string {
	if !inert.IsCommand(line) {
		line = domainDot.ReplaceAllString(line, "."+gap+"${1}")
	}
	return unmention(markup.Replace(line))
}
