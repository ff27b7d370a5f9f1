package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Bounds of what a program prints, in bytes.
const (
	maxOutput = 64 << 20
	maxErrors = 1 << 20
)

// pipeTimeout is how long the children of a program that has ended may keep its output open.
const pipeTimeout = 2 * time.Second

// process is one run of the program.
type process struct {
	program string
	args    []string
	env     []string
	input   []byte
	timeout time.Duration
}

// exit is how a program has ended by itself.
type exit struct {
	code           int
	stdout, stderr []byte
}

// run returns an error with a class if the program does not start, or does not end by itself.
func (p process) run(ctx context.Context) (exit, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, p.timeout, fmt.Errorf("it has not ended within %s", p.timeout))
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	input, err := privateFile(p.input)
	if err != nil {
		return exit{}, providers.Errorf(providers.Unavailable, "write the input: %w", err)
	}
	defer input.Close()
	stdout := &boundedBuffer{limit: maxOutput, overflow: abort}
	stderr := &boundedBuffer{limit: maxErrors, overflow: abort}

	c := exec.CommandContext(ctx, p.program, p.args...)
	c.Env = p.env
	c.Dir = "/"
	c.Stdin = input
	c.Stdout = stdout
	c.Stderr = stderr
	c.SysProcAttr = processAttributes()
	c.WaitDelay = pipeTimeout
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	runtime.LockOSThread() // the program dies with the thread that has started it
	defer runtime.UnlockOSThread()
	if err := c.Start(); err != nil {
		return exit{}, providers.Errorf(providers.Unavailable, "%w", err)
	}
	err = c.Wait()
	failure, hasFailed := errors.AsType[*exec.ExitError](err)
	if err != nil && (!hasFailed || !failure.Exited()) {
		return exit{}, providers.Errorf(providers.UnknownOutcome, "%w", cmp.Or(context.Cause(ctx), err))
	}
	return exit{code: c.ProcessState.ExitCode(), stdout: stdout.data.Bytes(), stderr: stderr.data.Bytes()}, nil
}

// privateFile returns an open file that has the content and no name, so that no crash leaves it behind. Unlike a pipe, a
// program can open it again as /dev/stdin, and read it twice.
func privateFile(content []byte) (*os.File, error) {
	if len(content) == 0 {
		return os.Open(os.DevNull)
	}
	f, err := os.CreateTemp("", "as-input-")
	if err != nil {
		return nil, err
	}
	if err = os.Remove(f.Name()); err == nil {
		_, err = f.WriteAt(content, 0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// boundedBuffer calls overflow and fails when it would exceed its limit.
type boundedBuffer struct {
	data     bytes.Buffer
	limit    int
	overflow func(cause error)
}

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if b.data.Len()+len(p) > b.limit {
		b.overflow(fmt.Errorf("it has printed more than %d MiB", b.limit>>20))
		return 0, io.ErrShortWrite
	}
	return b.data.Write(p)
}
