package autoscaling

import (
	"regexp"
	"strings"
)

var shellPipe = regexp.MustCompile(`[^|]\|[^|]`)

// mayHideFailure reports whether the command seems to have a pipe, of which only the last exit code counts. Too many programs
// start a shell to list them.
func mayHideFailure(command []string) bool {
	script := strings.Join(command, " ")
	return shellPipe.MatchString(script) && !strings.Contains(script, "pipefail")
}
