package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

var _ providers.CommandRunner = (*Provider)(nil)

// signalScript sends signal $2 to each process that has the variable $1. The engine cannot signal an exec.
// It exits with 1 if one that still exists has not got it, or if grep is missing.
const signalScript = `status=0
for p in /proc/[0-9]*; do
	grep -qs "$1" "$p/environ"
	case $? in
	0) kill -s "$2" "${p#/proc/}" || [ ! -e "$p" ] || status=1 ;;
	126 | 127) exit 1 ;;
	esac
done
exit $status`

// findScript exits with 0 if a process has the variable $1.
const findScript = `grep -qs "$1" /proc/[0-9]*/environ`

// abandonedCode is what Docker records when it cannot deliver output, because the node that reads it is gone. The
// command's own code is lost, and it may still run.
const abandonedCode = 126

// envCommandJob marks the processes of a command.
const envCommandJob = "AS_JOB"

func jobVariable(c providers.Command) string { return envCommandJob + "=" + c.Job }

// commandEnvironment returns the variables that the command has beyond those of its container.
func commandEnvironment(c providers.Command) ([]string, error) {
	variables := map[string]string{}
	maps.Copy(variables, c.Env)
	for name, s := range c.Secrets {
		variables[name] = s.Value
	}
	list := []string{jobVariable(c)}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if slices.Contains([]string{envInstance, envGroup, envUserData, envCommandJob}, name) {
			return nil, providers.Errorf(providers.Failed, "env: %s is set by the provider", name)
		}
		if strings.Contains(variables[name], "\x00") { // the runtime's error would quote the value
			return nil, providers.Errorf(providers.Failed, "env: the value of %s has a NUL byte", name)
		}
		list = append(list, name+"="+variables[name])
	}
	return list, nil
}

// CreateCommand implements providers.CommandRunner. The command is an exec, which the engine starts only once.
func (p *Provider) CreateCommand(ctx context.Context, fence providers.Fence, c providers.Command) (string, error) {
	env, err := commandEnvironment(c)
	if err != nil {
		return "", err
	}
	return call(p, c.Host, func(e *engine) (string, error) {
		in, err := e.containerFor(ctx, fence, c.Instance)
		if err != nil {
			return "", err
		}
		if err := e.checkAlone(ctx, in, c); err != nil {
			return "", err
		}
		created, err := e.client().ExecCreate(ctx, in.ID, client.ExecCreateOptions{
			Cmd: c.Args, Env: env, User: c.User, WorkingDir: c.WorkingDir, AttachStdout: true, AttachStderr: true,
		})
		if err != nil && failedStart.MatchString(err.Error()) { // an engine that looks the user up at once
			return "", startFailure(err.Error())
		}
		if err != nil {
			return "", e.failed(err, "run a command in %s", c.Instance)
		}
		return created.ID, nil
	})
}

// StartCommand implements providers.CommandRunner.
func (p *Provider) StartCommand(
	ctx context.Context, fence providers.Fence, c providers.Command,
) (providers.CommandStatus, error) {
	return call(p, c.Host, func(e *engine) (providers.CommandStatus, error) {
		status, err := e.commandStatus(ctx, c)
		if err != nil || status.State != providers.CommandCreated {
			return status, err
		}
		in, err := e.containerFor(ctx, fence, c.Instance)
		if err != nil {
			return providers.CommandStatus{}, err
		}
		if err := e.record(ctx, in, c); err != nil {
			return providers.CommandStatus{}, err
		}
		return e.commandStatus(ctx, c)
	})
}

// InspectCommand implements providers.CommandRunner.
func (p *Provider) InspectCommand(ctx context.Context, c providers.Command) (providers.CommandStatus, error) {
	return call(p, c.Host, func(e *engine) (providers.CommandStatus, error) { return e.commandStatus(ctx, c) })
}

// SignalCommand implements providers.CommandRunner. It needs sh and grep in the container.
func (p *Provider) SignalCommand(ctx context.Context, c providers.Command, kill bool) error {
	signal := "TERM"
	if kill {
		signal = "KILL"
	}
	return p.change(c.Host, func(e *engine) error {
		var complaint firstBytes
		code, err := e.runScript(ctx, c, &complaint, signalScript, signal)
		if err != nil || code == 0 {
			return err
		}
		return providers.Errorf(providers.Failed, "host %s: send SIG%s to %s: exit status %d: %s",
			e.host, signal, c.Job, code, explainKill(string(complaint)))
	})
}

// firstBytes is a writer that keeps the first KiB. The shell that writes to it is the image's.
type firstBytes []byte

func (b *firstBytes) Write(p []byte) (int, error) {
	*b = append(*b, p[:min(len(p), 1<<10-len(*b))]...)
	return len(p), nil
}

// runScript runs a script beside the command, with the job's variable and the arguments, and returns its exit code.
// It runs as the command's user: in a container, not even root may read the environment of another user's process.
func (e *engine) runScript(
	ctx context.Context, c providers.Command, stderr io.Writer, script string, args ...string,
) (int32, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return e.exec(ctx, c.Instance, providers.ExecOptions{
		Command: append([]string{"sh", "-c", script, "sh", jobVariable(c)}, args...),
		Stdout:  io.Discard, Stderr: stderr, User: c.User,
	})
}

// findCommand looks for the processes of a command that the engine does not follow any more.
func (e *engine) findCommand(ctx context.Context, c providers.Command) (providers.CommandStatus, error) {
	code, err := e.runScript(ctx, c, io.Discard, findScript)
	cannotLook := []providers.Class{providers.Failed, providers.Conflict, providers.NotFound} // no shell or container
	switch {
	case err == nil && code == 0:
		return providers.CommandStatus{State: providers.CommandRunning}, nil
	case err == nil, slices.Contains(cannotLook, providers.ClassOf(err)):
		return providers.CommandStatus{State: providers.CommandGone}, nil
	}
	return providers.CommandStatus{}, err
}

// containerFor returns the container of an instance, unless a later leader has acted on it.
func (e *engine) containerFor(
	ctx context.Context, fence providers.Fence, instance string,
) (*container.InspectResponse, error) {
	h, err := e.look(ctx, instance)
	if err != nil {
		return nil, err
	}
	if h.container == nil {
		return nil, providers.Errorf(providers.NotFound, "host %s: instance %s has no container", e.host, instance)
	}
	return h.container, h.check(fence, instance)
}

// checkAlone returns Failed if the command has to be alone, and the container runs an equal one.
func (e *engine) checkAlone(ctx context.Context, in *container.InspectResponse, c providers.Command) error {
	if !c.Alone {
		return nil
	}
	if runs, err := e.runsCommand(ctx, in, c.Args); !runs {
		return err
	}
	return providers.Errorf(providers.Failed, "not started, because instance %s still runs the same command", c.Instance)
}

// runsCommand reports whether one of the container's execs runs the command.
func (e *engine) runsCommand(ctx context.Context, in *container.InspectResponse, command []string) (bool, error) {
	for _, id := range in.ExecIDs {
		x, err := e.inspectExec(ctx, id)
		if err != nil {
			return false, err
		}
		if x != nil && x.Running && slices.Equal(x.args(), command) {
			return true, nil
		}
	}
	return false, nil
}

// commandStatus reports an exit only after this node has stored what it has recorded of the output.
func (e *engine) commandStatus(ctx context.Context, c providers.Command) (providers.CommandStatus, error) {
	x, err := e.inspectExec(ctx, c.ID)
	switch {
	case err != nil:
		return providers.CommandStatus{}, err
	case x == nil:
		e.awaitRecording(ctx, c.Job)
		return e.findCommand(ctx, c)
	case x.Running:
		return providers.CommandStatus{State: providers.CommandRunning}, nil
	case x.Pid == 0 && x.ExitCode == 0 && !x.CanRemove:
		return providers.CommandStatus{State: providers.CommandCreated}, nil
	}
	e.awaitRecording(ctx, c.Job)
	status := providers.CommandStatus{State: providers.CommandExited, Exit: providers.Exit{Known: true, Code: x.ExitCode}}
	if x.ExitCode == 0 {
		return status, nil
	}
	end, _ := e.readKept(ctx, c.Job) // a node that dies takes the end of the output with it
	output := end.all()
	isWhole := output != "" && !strings.HasSuffix(output, draftNotice)
	if x.ExitCode == abandonedCode && x.Pid != 0 && !isWhole {
		return e.findCommand(ctx, c)
	}
	if why := startFailure(output); why != nil && x.Pid == 0 {
		return providers.CommandStatus{State: providers.CommandExited, Message: why.Error()}, nil
	}
	status.Message = fmt.Sprintf("exited with code %d%s", x.ExitCode, lastOutput(output))
	return status, nil
}

// execState is what the engine knows of an exec. Docker keeps the Pid after the exit, and Podman sets CanRemove.
type execState struct {
	Running, CanRemove bool
	OpenStdin          bool
	Pid                int
	ExitCode           int32
	ProcessConfig      struct {
		Entrypoint string
		Arguments  []string
	}
}

func (x *execState) args() []string {
	return append([]string{x.ProcessConfig.Entrypoint}, x.ProcessConfig.Arguments...)
}

// inspectExec returns nil if the engine does not know the exec. The client's own call leaves out the command.
func (e *engine) inspectExec(ctx context.Context, id string) (*execState, error) {
	dial := e.client().Dialer()
	transport := &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true,
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+client.DummyHost+"/exec/"+id+"/json", nil)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, e.failed(err, "inspect a command")
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusNotFound {
		return nil, nil
	}
	if response.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10)) // for the message only
		return nil, providers.Errorf(providers.Unavailable, "host %s: inspect a command: %s: %s",
			e.host, response.Status, strings.TrimSpace(string(body)))
	}
	var x execState
	if err := json.NewDecoder(response.Body).Decode(&x); err != nil {
		return nil, e.failed(err, "inspect a command")
	}
	return &x, nil
}
