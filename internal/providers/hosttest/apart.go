package hosttest

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"reflect"
	"regexp"
	"runtime"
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
// addresses can run side by side, as many as -parallel allows. The given tests judge by the clock, and run alone after
// the others. It returns the exit status for TestMain.
func RunApart(m *testing.M, alone ...func(*testing.T)) int {
	flag.Parse()
	tests := separableTests()
	if len(tests) < 2 {
		EnterOwnNetwork()
		return m.Run()
	}
	var together, last []string
	for _, name := range tests {
		if hasTest(alone, name) {
			last = append(last, name)
		} else {
			together = append(together, name)
		}
	}
	// An interrupt reaches the tests' processes too. This one stays to print their output.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	r := &apartRun{start: time.Now()}
	r.runAll(ctx, together, testFlag[int]("parallel"))
	r.runAll(ctx, last, 1)
	if r.hasFailed || ctx.Err() != nil {
		fmt.Println("FAIL")
		return 1
	}
	fmt.Println("PASS")
	return 0
}

func hasTest(tests []func(*testing.T), name string) bool {
	return slices.ContainsFunc(tests, func(test func(*testing.T)) bool {
		function := runtime.FuncForPC(reflect.ValueOf(test).Pointer())
		return strings.HasSuffix(function.Name(), "."+name)
	})
}

func testFlag[T any](name string) T { return flag.Lookup("test." + name).Value.(flag.Getter).Get().(T) }

// separableTests returns the selected tests, or nil if the flags ask for something that takes a single process.
func separableTests() []string {
	pattern := testFlag[string]("run")
	selectsSubtests := strings.Contains(pattern, "/")
	hasOtherJob := testFlag[string]("list") != "" || testFlag[string]("bench") != ""
	if !needsOwnNetwork() || selectsSubtests || hasOtherJob || testFlag[bool]("failfast") {
		return nil
	}
	listed, err := exec.Command("/proc/self/exe", "-test.list=("+pattern+")").Output()
	if err != nil {
		return nil // the single process reports a wrong pattern
	}
	return strings.Fields(string(listed))
}

// apartRun starts the processes of RunApart, and prints the output of each when it has ended.
type apartRun struct {
	start time.Time

	mu        sync.Mutex
	hasFailed bool
}

func (r *apartRun) runAll(ctx context.Context, tests []string, atATime int) {
	slots := make(chan struct{}, max(atATime, 1))
	var running sync.WaitGroup
	for _, name := range tests {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			r.run(name)
			<-slots
		})
	}
	running.Wait()
}

func (r *apartRun) run(test string) {
	process := againInOwnNetwork("-test.run=^" + test + "$")
	if timeout := testFlag[time.Duration]("timeout"); timeout > 0 {
		left := max(timeout-time.Since(r.start), time.Millisecond)
		process.Args = append(process.Args, "-test.timeout="+left.String())
	}
	if testFlag[string]("run") == "" && os.Getenv(tier.Variable) == "" {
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
