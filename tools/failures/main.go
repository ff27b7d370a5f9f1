// Command failures runs a command that runs Go tests. If that fails, it repeats the names of the failed tests, which
// may be thousands of lines above the end of the output.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

var (
	failedTest    = regexp.MustCompile(`^\s*--- FAIL: (\S+)`)
	crash         = regexp.MustCompile(`^((?:panic|fatal error|signal): .*)`)
	runningTest   = regexp.MustCompile(`^\t\t(Test\S+) \(\d\S*s\)$`) // listed after a timeout
	testInStack   = regexp.MustCompile(`^(?:created by )?\S+\.(Test[A-Z]\w*)`)
	failedPackage = regexp.MustCompile(`^FAIL\t(\S+(?: \[.*\])?)`)
	failedTarget  = regexp.MustCompile(`^make\S*: \*\*\* \[.*: (\S+)\]`)
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: failures COMMAND [ARGUMENT...]")
		os.Exit(2)
	}
	if !run(exec.CommandContext(context.Background(), os.Args[1], os.Args[2:]...), os.Stdout) {
		os.Exit(1)
	}
}

func run(cmd *exec.Cmd, out io.Writer) (passed bool) {
	var output bytes.Buffer
	cmd.Stdout = io.MultiWriter(out, &output)
	cmd.Stderr = cmd.Stdout
	cmd.WaitDelay = time.Minute // a process that a test left behind may keep the pipe open
	err := cmd.Run()
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return true
	}
	fmt.Fprintf(out, "\nFailed (%v):\n%s", err, summarize(output.String()))
	return false
}

// summarize lists the failed targets of make, and then each failed package with its tests and crashes.
func summarize(output string) string {
	var targets, packages, causes []string
	for line := range strings.SplitSeq(output, "\n") {
		for _, cause := range []*regexp.Regexp{failedTest, crash, runningTest} {
			if m := cause.FindStringSubmatch(line); m != nil {
				causes = append(causes, m[1])
			}
		}
		// Go names no test if another goroutine than the test's own panics.
		isUnnamedCrash := len(causes) == 1 && crash.MatchString(causes[0])
		if m := testInStack.FindStringSubmatch(line); m != nil && isUnnamedCrash {
			causes = append(causes, m[1]+" (in a stack)")
		}
		if m := failedPackage.FindStringSubmatch(line); m != nil {
			packages = append(packages, "  "+strings.Join(slices.Insert(causes, 0, m[1]), "\n    ")+"\n")
			causes = nil
		}
		if m := failedTarget.FindStringSubmatch(line); m != nil {
			targets = append(targets, "  make "+m[1]+"\n")
		}
	}
	return strings.Join(slices.Concat(targets, packages), "")
}
