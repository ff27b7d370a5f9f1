package docker

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	ctrlD = "\x04"
	// detachKeys cannot be turned off, and the default ones hold back Ctrl-P.
	detachKeys = "ctrl-^,ctrl-_,ctrl-^,ctrl-_"
	// The engine drops the output that it has not sent 2 s after the exit. While the reader is slow, a session checks
	// for the exit, and then reads ahead by more than the engine holds.
	exitCheckInterval    = 400 * time.Millisecond
	chunkSize, maxChunks = 32 << 10, 256
)

const runtimeFailure = "OCI runtime exec failed: "

// failedStart matches what the engine says of a command that it could not start.
var failedStart = regexp.MustCompile(`(?s)(` + runtimeFailure + `|unable to find (user|group) |uids and gids must ).*`)

// session is a command that the engine has started.
type session struct {
	engine *engine
	id     string
	conn   client.ExecAttachResult
}

// Exec implements providers.Executor.
func (p *Provider) Exec(ctx context.Context, host, instance string, o providers.ExecOptions) (int32, error) {
	return call(p, host, func(e *engine) (int32, error) {
		if o.Check {
			return e.runCheck(ctx, instance, o)
		}
		return e.exec(ctx, instance, o)
	})
}

// execTarget returns the instance's container.
func (e *engine) execTarget(ctx context.Context, instance string) (*container.InspectResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	h, err := e.look(ctx, instance)
	if err != nil || h.container == nil {
		return nil, cmp.Or[error](err, providers.Errorf(providers.Conflict, "instance %s has no container", instance))
	}
	return h.container, nil
}

func (e *engine) startSession(ctx context.Context, instance, id string, options client.ExecCreateOptions) (session, error) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	created, err := e.client().ExecCreate(ctx, id, options)
	if err != nil {
		return session{}, e.failed(err, "run a command in %s", instance)
	}
	conn, err := e.client().ExecAttach(ctx, created.ID, client.ExecAttachOptions{TTY: options.TTY})
	if err != nil {
		return session{}, e.failed(err, "run a command in %s", instance)
	}
	return session{e, created.ID, conn}, nil
}

func (e *engine) exec(ctx context.Context, instance string, o providers.ExecOptions) (int32, error) {
	in, err := e.execTarget(ctx, instance)
	if err != nil {
		return 0, err
	}
	s, err := e.startSession(ctx, instance, in.ID, client.ExecCreateOptions{
		Cmd: o.Command, AttachStdin: true, AttachStdout: true, AttachStderr: true, DetachKeys: detachKeys,
		TTY: o.Terminal, ConsoleSize: client.ConsoleSize{Height: o.Rows, Width: o.Columns}, User: o.User,
	})
	if err != nil {
		return 0, err
	}
	conn := s.conn
	closeInput := sync.OnceFunc(func() { // a second Ctrl-D would run a half-typed line
		if o.Terminal { // the engine would end its output with its input
			_, _ = io.WriteString(conn.Conn, ctrlD)
		} else {
			_ = conn.CloseWrite()
		}
	})
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, conn.Close); closeInput() }) // which may block
	go func() {
		defer closeInput()
		if o.Input == nil {
			return
		}
		o.Input(conn.Conn, func(rows, columns uint) { // it fails after the exit
			_, _ = e.client().ExecResize(ctx, s.id, client.ExecResizeOptions{Height: rows, Width: columns})
		})
	}()
	return s.wait(ctx, o)
}

func (s session) inspect(ctx context.Context, timeout time.Duration) (client.ExecInspectResult, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.engine.client().ExecInspect(ctx, s.id, client.ExecInspectOptions{})
}

// checkStarted returns the error of a failed start, which the engine reports as output.
func (s session) checkStarted(ctx context.Context, output *bufio.Reader) error {
	_, _ = output.Peek(1)
	first, _ := output.Peek(output.Buffered())
	if why := failedStart.Find(first); why != nil {
		if state, err := s.inspect(ctx, outputTimeout); err == nil && state.PID == 0 {
			return cannotStart(strings.TrimPrefix(string(why), runtimeFailure))
		}
	}
	return nil
}

func (s session) wait(ctx context.Context, o providers.ExecOptions) (_ int32, err error) {
	if err := s.checkStarted(ctx, s.conn.Reader); err != nil {
		return 0, err
	}
	output := s.readAhead(ctx)
	defer output.Close()
	if o.Terminal {
		_, err = io.Copy(o.Stdout, output)
	} else {
		_, err = stdcopy.StdCopy(o.Stdout, o.Stderr, output)
	}
	if err != nil {
		return 0, s.engine.failed(err, "the connection to the command was lost")
	}
	return s.exitCode(ctx)
}

// exitCode waits for the exit of a command whose output has ended.
func (s session) exitCode(ctx context.Context) (_ int32, err error) {
	waiting, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	for ; err == nil; err = providers.Pause(waiting, conflictPause) {
		if state, err := s.inspect(waiting, outputTimeout); err == nil && !state.Running {
			return int32(state.ExitCode), nil
		}
	}
	return 0, s.engine.failed(err, "the connection to the command was lost")
}

// readAhead returns the engine's output; see exitCheckInterval. Its goroutines end with the connection.
func (s session) readAhead(ctx context.Context) io.ReadCloser {
	r, w := io.Pipe()
	chunks, taken := make(chan []byte, maxChunks), make(chan struct{}, 1)
	var failure error
	go func() {
		defer close(chunks)
		for running, check := true, time.Tick(exitCheckInterval); failure == nil; {
			chunk := make([]byte, chunkSize)
			n, err := s.conn.Reader.Read(chunk)
			failure = err
			for chunks <- chunk[:n]; running && len(chunks) > 1; {
				select {
				case <-taken:
				case <-check:
					state, _ := s.inspect(ctx, exitCheckInterval) // some engines do not respond during those 2 s
					running = state.Running
				}
			}
		}
	}()
	go func() {
		for chunk := range chunks {
			select {
			case taken <- struct{}{}:
			default:
			}
			_, _ = w.Write(chunk) // dropped when r is closed
		}
		w.CloseWithError(failure)
	}()
	return r
}
