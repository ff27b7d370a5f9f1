package main

import (
	"html"
	"regexp"
	"strings"
)

var (
	transcriptBlock = regexp.MustCompile("(?ms)^```console\n(.*?)^```$")
	// shellPrompt matches "$ ", and the prompts that name a computer, such as "you$ " and "n1# ".
	shellPrompt = regexp.MustCompile(`^(\w*\$|\w+#) `)
)

// renderTranscripts replaces a page's console blocks by HTML that tells prompts, commands and output apart. The
// highlighter of MkDocs takes a line with a named prompt for output, and also the lines of a here-document.
func renderTranscripts(page string) string {
	return transcriptBlock.ReplaceAllStringFunc(page, func(block string) string {
		transcript := transcriptBlock.FindStringSubmatch(block)[1]
		return `<pre class="transcript"><code>` + markCommands(transcript) + "</code></pre>"
	})
}

func markCommands(transcript string) string {
	var marked strings.Builder
	var command string // the lines of the latest command so far
	for line := range strings.Lines(transcript) {
		prompt := shellPrompt.FindString(line)
		switch {
		case isUnfinished(command):
			command += line
			marked.WriteString(span("command", line))
		case prompt != "":
			command = strings.TrimPrefix(line, prompt)
			marked.WriteString(span("prompt", prompt) + span("command", command))
		default:
			marked.WriteString(html.EscapeString(line))
		}
	}
	return marked.String()
}

// isUnfinished reports whether a command continues on the next line. The manual ends each here-document with END.
func isUnfinished(command string) bool {
	if strings.Contains(command, "<<END") {
		return !strings.HasSuffix(command, "\nEND\n")
	}
	return strings.HasSuffix(command, "\\\n")
}

func span(class, text string) string {
	return `<span class="` + class + `">` + html.EscapeString(text) + "</span>"
}
