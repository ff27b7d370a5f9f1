package cluster

import (
	"bytes"
	"fmt"
	"regexp"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/beat"
)

// ConditionWriterStuck is a node's while a function that its writer has abandoned still runs.
const ConditionWriterStuck autoscaling.ConditionType = "WRITER_STUCK"

const (
	// stuckAfterChecks is how many checks, a second apart, must find the same function running. They are counted
	// instead of the time, because a frozen process makes no checks.
	stuckAfterChecks = 30
	// maxStuck is how many abandoned functions may run before the node exits. Each may use a processor.
	maxStuck = 3
)

// stuckFunction is a function that the writer has abandoned.
type stuckFunction struct {
	operation, stack string
	since            time.Time
	returned         <-chan struct{}
}

// watch runs loop on a goroutine of its own. It returns when loop has, or when it has abandoned that goroutine.
func (w *writer) watch(loop func()) (abandoned bool) {
	firstStack, returned := make(chan []byte, 1), make(chan struct{})
	go func() {
		defer close(returned)
		firstStack <- debug.Stack()
		loop()
	}()
	var seen *call
	for checks := 1; ; checks++ { // ends with loop
		select {
		case <-returned:
			return false
		case <-beat.Next(w.checkEvery):
		}
		if c := w.current.Load(); c == nil || c != seen {
			seen, checks = c, 0
		}
		if checks >= stuckAfterChecks && w.current.CompareAndSwap(seen, nil) {
			stack := currentStack(<-firstStack)
			f := stuckFunction{operation: operationIn(stack), stack: stack, since: time.Now(), returned: returned}
			w.abandoned(f)
			w.dropBatch(seen, f.operation)
			return true
		}
	}
}

// dropBatch answers the callers of the open batch, and releases what its goroutine holds. The caller of the stuck
// function gets an error that clients do not retry: the next leader would be stuck, too.
func (w *writer) dropBatch(stuck *call, operation string) {
	for _, c := range w.open.calls {
		c.done <- notLeading()
	}
	stuck.done <- fmt.Errorf("the writer has abandoned %s, which did not return; nothing was written", operation)
	<-w.running
	<-w.slots
}

// currentStack returns the present stack of the goroutine that had the earlier one.
func currentStack(earlier []byte) string {
	header, _, _ := bytes.Cut(earlier, []byte("[")) // such as "goroutine 7 "
	var all bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&all, 2) // a buffer does not fail
	for stack := range bytes.SplitSeq(all.Bytes(), []byte("\n\n")) {
		if bytes.HasPrefix(stack, header) {
			return string(stack)
		}
	}
	return ""
}

// operationFrame matches the functions of the packages that change the state.
var operationFrame = regexp.MustCompile(`(?m)^\S+/internal/core/((?:control|upkeep|reports|lifecycle)\.\S+)\(`)

// operationIn returns the outermost operation of a stack, such as "control.Operations.CreateGroup".
func operationIn(stack string) string {
	frames := operationFrame.FindAllStringSubmatch(stack, -1)
	if len(frames) == 0 {
		return "an operation"
	}
	return strings.TrimSuffix(frames[len(frames)-1][1], "-fm")
}

// stuckFunctions are those of all terms of a node.
type stuckFunctions struct {
	mu  sync.Mutex
	all []stuckFunction
}

func (s *stuckFunctions) add(f stuckFunction) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, f)
}

// running returns those that have not returned, oldest first.
func (s *stuckFunctions) running() []stuckFunction {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(f stuckFunction) bool { return isClosed(f.returned) })
	return slices.Clone(s.all)
}

func (n *Node) reportStuck(f stuckFunction) {
	n.log.Error("the writer is stuck and abandons an operation", "operation", f.operation, "stack", f.stack)
	n.stuck.add(f)
	if count := len(n.stuck.running()); count > maxStuck {
		n.fail(fmt.Errorf("%d operations of the writer do not return; the log has their stacks", count))
	}
}

func (n *Node) stuckConditions() []autoscaling.Condition {
	running := n.stuck.running()
	if len(running) == 0 {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionWriterStuck, "NO_PROGRESS", running[0].since,
		"node %s has abandoned %s after %d s, and it still runs", n.cfg.NodeID, running[0].operation, stuckAfterChecks)}
}

func (n *Node) writerProblem() string {
	if stuck := n.stuckConditions(); len(stuck) > 0 {
		return stuck[0].Message.String()
	}
	return ""
}
