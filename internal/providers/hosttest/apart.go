package hosttest

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// verdictLine matches the last line of a test program. "go test -json" has it begin with a control character.
var verdictLine = regexp.MustCompile("(?m)^\x16?(PASS|FAIL)\n")

// RunApart runs each test in a process and a network namespace of its own, so that tests whose hosts have the same
// addresses can run side by side, as many as -parallel allows. The named tests judge by the clock, and run alone after
// the others. It returns the exit status for TestMain.
func RunApart(m *testing.M, alone ...string) int {
	flag.Parse()
	if !needsOwnNetwork() || flag.Lookup("test.list").Value.String() != "" {
		return m.Run()
	}
	pattern, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	listed, err := exec.Command("/proc/self/exe", "-test.list=("+pattern+")").CombinedOutput()
	if err != nil {
		fmt.Printf("list the tests: %v: %s", err, listed)
		return 1
	}
	var together, last []string
	for name := range strings.FieldsSeq(string(listed)) {
		if slices.Contains(alone, name) {
			last = append(last, name)
		} else {
			together = append(together, name)
		}
	}
	r := &apartRun{subtests: subtests, hasPattern: pattern != ""}
	r.runAll(together, flag.Lookup("test.parallel").Value.(flag.Getter).Get().(int))
	r.runAll(last, 1)
	if r.hasFailed {
		fmt.Println("FAIL")
		return 1
	}
	fmt.Println("PASS")
	return 0
}

// apartRun starts the processes of RunApart, and prints the output of each when it has ended.
type apartRun struct {
	subtests   string // the rest of -run
	hasPattern bool

	mu        sync.Mutex
	hasFailed bool
}

func (r *apartRun) runAll(tests []string, atATime int) {
	slots := make(chan struct{}, max(atATime, 1))
	var running sync.WaitGroup
	for _, name := range tests {
		slots <- struct{}{}
		running.Go(func() {
			r.run(name)
			<-slots
		})
	}
	running.Wait()
}

func (r *apartRun) run(test string) {
	process := againInOwnNetwork(strings.TrimSuffix("-test.run=^"+test+"$/"+r.subtests, "/"))
	if !r.hasPattern && os.Getenv(tier.Variable) == "" {
		// A test of soak runs if -run names it, but this pattern is not the user's.
		process.Env = append(process.Env, tier.Variable+"=unit,long,real")
	}
	var output bytes.Buffer
	process.Stdout = &output
	process.Stderr = &output
	process.WaitDelay = time.Second // a process that the test left behind may keep the pipe open
	err := process.Run()

	r.mu.Lock()
	defer r.mu.Unlock()
	fmt.Print(verdictLine.ReplaceAllString(output.String(), ""))
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		fmt.Printf("the process of %s: %v\n", test, err)
		r.hasFailed = true
	}
}
