package setup_test

import (
	"os"
	"regexp"
	"strings"

	"github.com/asctl/as/test/transcript"
)

// pageCommand matches a command of a page, with its input until END.
var pageCommand = regexp.MustCompile(`(?m)^you\$ (.*<<END\n(?s:.*?)\nEND|.*)$`)

// busyMachine matches the findings that other tests on the same computer can cause.
const busyMachine = "CPU_SHORTAGE|FREQUENT_ELECTIONS"

// passingFinding also matches those that a stall causes for a moment. A page's command is not repeated until they pass.
var passingFinding = regexp.MustCompile(busyMachine + "|NODE_LAGGING|RULE_WITHOUT_DATA")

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

// shownOutput returns what a page shows as the output of a command, from the text that follows the command.
func shownOutput(rest string) string {
	block, _, _ := strings.Cut(rest, "\n```")
	output, _, _ := strings.Cut(block, "\nyou$ ")
	return output
}

// runCommands runs the commands in a part of a page, and compares their output with what the page shows.
func (s *site) runCommands(text string) (output string) {
	s.Helper()
	s.match(text, pageCommand.String())
	for _, at := range pageCommand.FindAllStringSubmatchIndex(text, -1) {
		command := text[at[2]:at[3]]
		printed, err := s.terminal(command, func(string) {})
		s.must(err)
		err = transcript.Compare(shownOutput(text[at[1]:]), printed)
		if err != nil && !passingFinding.MatchString(printed) {
			s.Errorf("%s: %v", command, err)
		}
		output += printed
	}
	return output
}
