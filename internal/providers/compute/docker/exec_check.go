package docker

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"regexp"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	// checkVariable marks the processes of checks. Each run has its own value.
	checkVariable = "AS_CHECK="
	// turnInterval is the time between two looks at an earlier run of a check, and holdInterval at an abandoned one.
	turnInterval = time.Second
	holdInterval = 10 * time.Second
)

// killCheckScript is signalScript, but begins with the processes without children, so that their parents reap them.
// The container's first process may never reap an orphan.
const killCheckScript = `for round in 1 2 3 4; do
	for file in $(grep -ls "$1" /proc/[0-9]*/environ); do
		pid=${file#/proc/}
		pid=${pid%/environ}
		grep -qs "^PPid:.$pid\$" /proc/[0-9]*/status || kill -s "$2" "$pid"
	done
done
` + signalScript

// failedExecve matches what runc and crun print for a file that exists and cannot be executed, such as a script without
// its interpreter. To the engine, that command has started and exited, often with 1.
var failedExecve = regexp.MustCompile(`^exec \S*/.*: [a-z /]+\n$|exec (user|container) process.*`)

// runCheck is exec for providers.ExecOptions.Check.
func (e *engine) runCheck(ctx context.Context, instance string, o providers.ExecOptions) (int32, error) {
	in, err := e.execTarget(ctx, instance)
	if err != nil {
		return 0, err
	}
	if err := e.awaitEarlierCheck(ctx, instance, in, o.Command); err != nil {
		return 0, err
	}
	variable := checkVariable + rand.Text()
	s, err := e.startSession(ctx, instance, in.ID, client.ExecCreateOptions{
		Cmd: o.Command, Env: []string{variable}, User: o.User, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return 0, err
	}
	code, err := s.readCheck(ctx, o)
	if err != nil {
		go s.abandonCheck(context.WithoutCancel(ctx), instance, variable)
		return 0, err
	}
	s.conn.Close()
	return code, nil
}

// awaitEarlierCheck returns when the execs that ran the command at the container's inspection have ended. One that
// outlasts the deadline is killed, since the node that started it may be gone.
func (e *engine) awaitEarlierCheck(ctx context.Context, instance string, in *container.InspectResponse, command []string) error {
	runs, err := e.runsCommand(ctx, in, command)
	for runs {
		if err = providers.Pause(ctx, turnInterval); err == nil {
			runs, err = e.runsCommand(ctx, in, command)
		}
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			go e.killCheck(context.WithoutCancel(ctx), instance, checkVariable)
		}
		if ctx.Err() != nil {
			return providers.Errorf(providers.Failed, "an earlier run of the command has not ended: %w", ctx.Err())
		}
	}
	return err
}

// readCheck copies the output until the command or ctx ends, and leaves the connection open.
func (s session) readCheck(ctx context.Context, o providers.ExecOptions) (int32, error) {
	r, w := io.Pipe()
	defer r.Close()
	go func() {
		_, err := io.Copy(w, s.conn.Reader)
		w.CloseWithError(err)
	}()
	stop := context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })
	defer stop()
	output := bufio.NewReader(r)
	if err := s.checkStarted(ctx, output); err != nil {
		return 0, err
	}
	var complaint firstBytes
	if _, err := stdcopy.StdCopy(o.Stdout, io.MultiWriter(&complaint, o.Stderr), output); err != nil {
		return 0, s.engine.failed(err, "wait for the command")
	}
	code, err := s.exitCode(ctx)
	if why := failedExecve.Find(complaint); why != nil && code != 0 {
		return 0, cannotStart(string(why))
	}
	return code, err
}

// abandonCheck kills the command, and stays attached without reading for as long as it runs. Otherwise the engine
// would take it for ended at its next output, and awaitEarlierCheck would not find it; see abandonedCode.
// While output is unread, Docker 28 reports neither its end nor that of the container. The next look then times out, and lets go.
func (s session) abandonCheck(ctx context.Context, instance, variable string) {
	defer s.conn.Close()
	runs := func() bool {
		state, err := s.inspect(ctx, outputTimeout)
		return err == nil && state.Running
	}
	if runs() {
		s.engine.killCheck(ctx, instance, variable)
	}
	for runs() {
		_ = providers.Pause(ctx, holdInterval) // ctx never ends
	}
}

// killCheck kills the processes that have the variable, if the container has sh and grep.
func (e *engine) killCheck(ctx context.Context, instance, variable string) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	_, _ = e.exec(ctx, instance, providers.ExecOptions{ // what survives keeps further runs from starting
		Command: []string{"sh", "-c", killCheckScript, "sh", variable, "KILL"}, Stdout: io.Discard, Stderr: io.Discard,
	})
}
