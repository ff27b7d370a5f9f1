package cluster_test

import (
	"regexp"
	"strings"
)

// consoleBlock is a code block of the type "console" in a page of the manual: commands after "$ ", each followed by
// what it prints.
var consoleBlock = regexp.MustCompile("(?ms)^```console\n(.*?)^```")

// shownCommand is a command of such a block.
type shownCommand struct {
	line   string
	output string
}

// shownCommands returns the commands of all such blocks in the text.
func shownCommands(text string) (commands []shownCommand) {
	for _, block := range consoleBlock.FindAllStringSubmatch(text, -1) {
		joined := strings.ReplaceAll("\n"+block[1], "\\\n", "")
		for _, part := range strings.Split(joined, "\n$ ")[1:] {
			line, output, _ := strings.Cut(part, "\n")
			commands = append(commands, shownCommand{line: line, output: output})
		}
	}
	return commands
}
