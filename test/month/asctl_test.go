package month

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/test/binaries"
)

const (
	commandTimeout = 10 * time.Minute
	// patientWait bounds the wait for what must happen. It is long enough for a busy machine.
	patientWait = 60 * time.Second
	// briefWait bounds the wait for what may never happen.
	briefWait = 6 * time.Second
)

const exitTimedOut = 124

// result is how a run of asctl has ended.
type result struct {
	output string
	code   int
}

func (r result) failed() bool { return r.code != 0 }

func (r result) isRefused() bool { return slices.Contains(refusalCodes, r.code) }

func (r result) says(text string) bool { return strings.Contains(r.output, text) }

// interruption says when the user presses Ctrl-C.
type interruption struct {
	cue   string // the delay begins when the output has it; "": at the start
	delay time.Duration
}

var uninterrupted = interruption{delay: commandTimeout}

func (i interruption) String() string {
	if i.cue == "" {
		return fmt.Sprint("Ctrl-C after ", i.delay)
	}
	return fmt.Sprintf("Ctrl-C %s after %q", i.delay, i.cue)
}

// screen keeps the output of a command, and calls onCue once.
type screen struct {
	text  strings.Builder
	cue   string
	onCue func()
}

func (s *screen) Write(p []byte) (int, error) {
	s.text.Write(p)
	s.lookForCue()
	return len(p), nil
}

func (s *screen) lookForCue() {
	if s.onCue != nil && strings.Contains(s.text.String(), s.cue) {
		s.onCue()
		s.onCue = nil
	}
}

// asctlCommand returns one with the directory and the environment of the user.
func (w *world) asctlCommand(ctx context.Context, args []string) *exec.Cmd {
	c := exec.CommandContext(ctx, binaries.Path(w, "asctl"), args...)
	c.Dir = filepath.Join(w.home, w.workDir)
	pki := filepath.Join(w.cluster.Dir, "pki")
	c.Env = []string{
		"HOME=" + w.home,
		"AS_ADDR=" + strings.Join(w.cluster.GRPCAddresses(), ","),
		"AS_CACERT=" + pki + "/ca.pem",
		"AS_CLIENT_CERT=" + pki + "/admin.pem",
		"AS_CLIENT_KEY=" + pki + "/admin-key.pem",
		"GOGC=" + os.Getenv("GOGC"),
	}
	if w.login != "" {
		c.Env = append(c.Env, "AS_CLIENT_CERT=", "AS_CLIENT_KEY=", "AS_TOKEN="+w.login)
	}
	c.Env = append(c.Env, w.dockerEnv()...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = patientWait
	return c
}

// execute runs asctl until it ends or is interrupted.
func (w *world) execute(stop interruption, args ...string) result {
	ctx, cancel := context.WithTimeout(w.Context(), commandTimeout)
	defer cancel()
	c := w.asctlCommand(ctx, args)
	out := &screen{cue: stop.cue, onCue: func() { time.AfterFunc(stop.delay, cancel) }}
	out.lookForCue()
	c.Stdout = out
	c.Stderr = out
	c.Run() // the exit code has the error
	return result{out.text.String(), c.ProcessState.ExitCode()}
}

// asctl runs a command of the user, which the transcript shows.
func (w *world) asctl(args ...string) result { return w.asctlUntil(uninterrupted, args...) }

func (w *world) asctlFor(limit time.Duration, args ...string) result {
	return w.asctlUntil(interruption{delay: limit}, args...)
}

func (w *world) asctlUntil(stop interruption, args ...string) result {
	r := w.execute(stop, args...)
	w.show(args, r)
	w.checkOutput(args, r)
	return r
}

// query runs a command of a check, which the transcript leaves out.
func (w *world) query(args ...string) result {
	r := w.execute(uninterrupted, args...)
	w.checkOutput(args, r)
	return r
}

func (w *world) show(args []string, r result) {
	w.print("%s$ asctl %s\n%s", w.workDir, strings.Join(args, " "), r.output)
	if r.failed() {
		w.print("(exit code %d)", r.code)
	}
}

func (w *world) mustRun(args ...string) {
	w.Helper()
	if r := w.asctl(args...); r.failed() {
		w.Fatalf("asctl %s:\n%s", strings.Join(args, " "), r.output)
	}
}

// read decodes the output of a command.
func (w *world) read(value any, args ...string) {
	w.Helper()
	var r result
	isRead := within(patientWait, func() bool {
		r = w.query(append(args, "-o", "json")...)
		_, document, _ := strings.Cut("\n"+r.output, "\n{") // warnings may come first
		return json.NewDecoder(strings.NewReader("{"+document)).Decode(value) == nil
	})
	if !isRead {
		w.Fatalf("asctl %s:\n%s", strings.Join(args, " "), r.output)
	}
}

// hasCommand reports whether the asctl under test knows a command. That of an earlier release may not.
func (w *world) hasCommand(noun, verb string) bool {
	return w.query(noun, "--help").says("\n  " + verb + " ")
}

func (w *world) applyHasFlag(name string) bool { return w.query("apply", "--help").says(name) }

// waiting adds --wait to a command. The user does not wait long while a host is silent.
func (w *world) waiting(args ...string) []string {
	limit := *waitTimeout
	if w.hasSilentHost() {
		limit = briefWait
	}
	return append(args, "--wait", "--timeout", limit.String())
}

// group is a part of what "asctl group list" prints.
type group struct {
	Name                     string
	DesiredCapacity, MaxSize int
	Exclusive                bool
	SharedVolumes            []string
	Counts                   struct{ Initial, Pending, Terminating int }
	Refresh                  struct{ State string }
}

func (g group) isBusy() bool {
	refreshes := slices.Contains([]string{"CANARY", "REPLACING", "BAKING", "ROLLING_BACK"}, g.Refresh.State)
	return refreshes || g.Counts.Initial+g.Counts.Pending+g.Counts.Terminating > 0
}

func (w *world) groups() map[groupID]group {
	var list struct{ Groups []group }
	w.read(&list, "group", "list", "-A")
	groups := map[groupID]group{}
	for _, g := range list.Groups {
		groups[parseGroup(g.Name)] = g
	}
	return groups
}

// settle gives the groups a moment to end what they do. The promises also hold for those that do not.
func (w *world) settle() (groups map[groupID]group) {
	within(briefWait, func() bool {
		groups = w.groups()
		for _, g := range groups {
			if g.isBusy() {
				return w.hasSilentHost()
			}
		}
		return true
	})
	return groups
}

// hostState returns the host's row in "asctl host list".
func (w *world) hostState(h *host) string {
	for line := range strings.Lines(w.query("host", "list", "--usage=false").output) {
		if strings.HasPrefix(line, h.fullName()) {
			return line
		}
	}
	return "UNKNOWN"
}

func (w *world) countsAs(h *host, states ...string) bool {
	row := w.hostState(h)
	return slices.ContainsFunc(states, func(state string) bool { return strings.Contains(row, state) })
}

func (w *world) awaitResponse(h *host) {
	if !within(2*patientWait, func() bool { return !w.countsAs(h, "UNKNOWN", "UNREACHABLE", "LOST") }) {
		w.Fatalf("%s responds, and AS does not notice: %s", h.name, w.hostState(h))
	}
}
