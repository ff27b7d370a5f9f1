package docker

import (
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A script that must not outlive its node gets a line each heartbeatInterval, and stops after leaseTime without one.
const (
	heartbeatInterval = time.Second
	leaseTime         = 20 * time.Second
)

var leaseSeconds = strconv.Itoa(int(leaseTime.Seconds()))

// sendHeartbeats returns when ctx ends or the connection breaks.
func sendHeartbeats(ctx context.Context, to io.Writer) {
	for providers.Pause(ctx, heartbeatInterval) == nil {
		if _, err := io.WriteString(to, "\n"); err != nil {
			return
		}
	}
}

// pipedCommand is a command in a container whose input and output pass through the node.
type pipedCommand struct {
	container      string
	args, env      []string
	stdout, stderr io.Writer
	// input may be nil. Its context ends with the command, and its error ends the call.
	input func(context.Context, io.Writer) error
}

// runPiped returns the command's exit code, after its input function has returned.
func (e *engine) runPiped(ctx context.Context, c pipedCommand) (int32, error) {
	created, err := e.client().ExecCreate(ctx, c.container, client.ExecCreateOptions{
		Cmd: c.args, Env: c.env, AttachStdin: c.input != nil, AttachStdout: true, AttachStderr: true,
		DetachKeys: detachKeys,
	})
	if err != nil {
		return 0, e.failed(err, "run a command")
	}
	conn, err := attachWithin(ctx, func() (client.HijackedResponse, error) {
		attached, err := e.client().ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
		return attached.HijackedResponse, err
	})
	if err != nil {
		return 0, e.failed(err, "run a command")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	context.AfterFunc(ctx, conn.Close)
	fed := make(chan struct{})
	go func() {
		defer close(fed)
		if c.input == nil {
			return
		}
		if err := c.input(ctx, commandInput{conn.Conn, ctx.Done()}); err != nil {
			cancel(err)
			return
		}
		_ = conn.CloseWrite() // the output shows a broken connection
	}()
	s := session{e, created.ID, client.ExecAttachResult{HijackedResponse: conn}}
	code, err := s.wait(ctx, providers.ExecOptions{Stdout: c.stdout, Stderr: c.stderr})
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	cancel(nil)
	<-fed
	return code, err
}

// commandInput holds back the error of a write until the command has ended, whose exit code says more.
type commandInput struct {
	conn  io.Writer
	ended <-chan struct{}
}

func (in commandInput) Write(p []byte) (int, error) {
	n, err := in.conn.Write(p)
	if err != nil {
		<-in.ended
	}
	return n, err
}

// attachWithin returns when ctx ends. The client's calls that take over a connection ignore that once they have dialed.
func attachWithin(
	ctx context.Context, attach func() (client.HijackedResponse, error),
) (client.HijackedResponse, error) {
	var conn client.HijackedResponse
	attached := make(chan error)
	go func() { // ends with the engine's response, or with the connection
		var err error
		conn, err = attach()
		select {
		case attached <- err:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}()
	select {
	case err := <-attached:
		return conn, err
	case <-ctx.Done():
		return client.HijackedResponse{}, context.Cause(ctx)
	}
}

// wholeScript runs a command, prints a trailer with its exit code, and stays until the heartbeats end. If they end
// first, it kills the command, children before their parents: PostgreSQL as process 1 takes a killed orphan for a
// crash of its own. dash cannot read with a timeout.
const wholeScript = `token=$1
lease="while read -r -t $2 line; do :; done"
shift 2
kill_leaves() (
	leaf=$1
	for file in /proc/[0-9]*/stat; do
		read -r stat <"$file" || continue
		case ${stat##*") "} in [!Z]" $1 "*)
			leaf=
			kill_leaves "${stat%% *}"
		esac
	done
	[ -z "$leaf" ] || kill -9 "$leaf"
)
exec 3<&0
"$@" </dev/null 3<&- &
job=$!
(
	if echo | read -r -t 1 line; then
		eval "$lease"
	else
		bash -c "$lease" || while read -r line; do :; done
	fi
	for round in 1 2 3 4 5 6 7 8 9 10; do
		[ -e /proc/$job ] || exit 0
		kill_leaves $job
		sleep 0.2
	done
	kill -9 -$$
) <&3 >/dev/null 2>&1 &
wait $job
printf '<%s>%03d' "$token" $?
wait`

// runWhole is runPiped for a command without input, of whose output nothing may be lost. The command ends with the
// call. The container needs sh.
func (e *engine) runWhole(ctx context.Context, c pipedCommand) (int32, error) {
	token := rand.Text()
	beating, stopBeating := context.WithCancel(ctx)
	defer stopBeating()
	output := &trailedOutput{to: c.stdout, marker: []byte("<" + token + ">"), ended: stopBeating}
	c.args = slices.Concat([]string{"sh", "-c", wholeScript, "sh", token, leaseSeconds}, c.args)
	c.stdout = output
	c.input = func(ctx context.Context, to io.Writer) error {
		defer context.AfterFunc(ctx, stopBeating)()
		sendHeartbeats(beating, to)
		return nil
	}
	code, err := e.runPiped(ctx, c)
	if err == nil && !output.isWhole {
		err = providers.Errorf(providers.Failed, "the output broke off, with exit code %d", code)
	}
	return output.code, err
}

// trailedOutput passes on what precedes the trailer of wholeScript.
type trailedOutput struct {
	to     io.Writer
	marker []byte
	ended  func()

	held    []byte // may be the start of the trailer
	isWhole bool
	code    int32
}

func (o *trailedOutput) Write(p []byte) (int, error) {
	const codeSize = 3
	if o.isWhole {
		return len(p), nil
	}
	o.held = append(o.held, p...)
	data, rest, _ := bytes.Cut(o.held, o.marker)
	if len(rest) >= codeSize {
		code, err := strconv.Atoi(string(rest[:codeSize]))
		o.code = int32(code)
		o.isWhole = err == nil
		defer o.ended()
	} else {
		data = o.held[:max(0, len(o.held)-len(o.marker)-codeSize)]
	}
	if len(data) == 0 {
		return len(p), nil
	}
	_, err := o.to.Write(data)
	o.held = append(o.held[:0], o.held[len(data):]...)
	return len(p), err
}

// lineWriter calls a function with each line, of which it keeps the first outputLimit bytes.
type lineWriter struct {
	each    func(line string)
	pending []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		w.pending = append(w.pending, part[:min(len(part), outputLimit-len(w.pending))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			w.flush()
		}
	}
	return len(p), nil
}

func (w *lineWriter) flush() {
	if text := bytes.TrimSpace(w.pending); len(text) > 0 {
		w.each(string(text))
	}
	w.pending = w.pending[:0]
}
