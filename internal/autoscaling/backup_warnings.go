package autoscaling

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var shellPipe = regexp.MustCompile(`[^|]\|[^|]`)

// hidesFailure reports whether the command is a shell's script with a pipe, of which only the last exit code counts.
func hidesFailure(command []string) bool {
	isShell := func(word string) bool { return slices.Contains([]string{"sh", "ash", "bash", "dash"}, path.Base(word)) }
	script := strings.Join(command, " ")
	return slices.ContainsFunc(command, isShell) && shellPipe.MatchString(script) && !strings.Contains(script, "pipefail")
}
