package nodes

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

const describedLines = 6

// routine matches the lines of a log below the level of a warning. The error with which a node ends has no level.
var routine = regexp.MustCompile(`^$|^\S+ \[(TRACE|DEBUG|INFO)\]`)

// Describe returns, for each node, whether it runs or how it has ended, and its last warnings and errors.
func (c *Cluster) Describe() string {
	var text strings.Builder
	for _, n := range c.Nodes {
		fmt.Fprintf(&text, "\n%s %s", n.ID, n.describeProcess())
		log, _ := os.ReadFile(n.LogFile()) // a node that was never started has none
		lines := slices.DeleteFunc(strings.Split(string(log), "\n"), routine.MatchString)
		for _, line := range lines[max(0, len(lines)-describedLines):] {
			fmt.Fprintf(&text, "\n  %.400s", line)
		}
	}
	return text.String()
}

func (n *Node) describeProcess() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return "was stopped by the test, or never started"
	}
	select {
	case <-n.ended:
		return "has ended: " + n.cmd.ProcessState.String()
	default:
		return "runs"
	}
}
