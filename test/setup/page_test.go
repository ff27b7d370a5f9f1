package setup_test

import (
	"os"
	"regexp"
	"strings"
)

// pageCommand matches a command of a page, with its input until END.
var pageCommand = regexp.MustCompile(`(?m)^you\$ (.*<<END\n(?s:.*?)\nEND|.*)$`)

func (s *site) page(name string) string {
	s.Helper()
	text, err := os.ReadFile("../../" + name)
	s.must(err)
	return string(text)
}

// between returns the text from the first start to the next end, without either.
func between(text, start, end string) string {
	_, text, _ = strings.Cut(text, start)
	text, _, _ = strings.Cut(text, end)
	return text
}

// followSection runs the commands under a heading of a page in docs, and returns their output.
func (s *site) followSection(file, heading string, adapt *strings.Replacer) string {
	s.Helper()
	return s.runCommands(adapt.Replace(between(s.page("docs/"+file), "\n## "+heading+"\n", "\n## ")))
}

func (s *site) runCommands(text string) (output string) {
	s.Helper()
	s.match(text, pageCommand.String())
	for _, found := range pageCommand.FindAllStringSubmatch(text, -1) {
		printed, err := s.terminal(found[1], func(string) {})
		s.must(err)
		output += printed
	}
	return output
}
