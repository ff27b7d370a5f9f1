package docker

import (
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// shellBox is the instance i-1, whose container has the programs of BusyBox.
type shellBox struct {
	*testing.T
	p    *Provider
	like providers.Command // has the settings of new commands
}

func newShellBox(t *testing.T) shellBox {
	contracttest.NeedProgram(t, "busybox", "busybox-static")
	b := shellBox{T: t, p: newProvider(t, sharedDaemon(t))}
	if err := dockertest.Import(t.Context(), b.engine(), orPanic(exec.LookPath("busybox")), "box"); err != nil {
		t.Fatal(err)
	}
	spec := specOf("i-1")
	spec.Image = "box"
	spec.Command = []string{"/busybox", "sh", "-c"}
	spec.Args = []string{"/busybox mkdir -p /bin; /busybox --install -s /bin; chmod 777 /; touch /ready; exec sleep 1000"}
	orPanic(b.p.Ensure(t.Context(), fence(1), spec))
	orPanic(b.p.Start(t.Context(), fence(1), testHost, "i-1"))
	b.await(b.start("j-0", "until test -e /ready; do /busybox sleep 0.1; done"), providers.CommandExited)
	return b
}

func (b shellBox) engine() *client.Client { return b.p.engine(testHost).client() }

func (b shellBox) create(job, script string) (c providers.Command, err error) {
	c = providers.Command{
		Job: job, Host: testHost, Instance: "i-1", Args: []string{"/busybox", "sh", "-c", script}, Alone: true,
		User: b.like.User, WorkingDir: b.like.WorkingDir, Env: b.like.Env, Secrets: b.like.Secrets,
	}
	c.ID, err = b.p.CreateCommand(b.Context(), fence(1), c)
	return c, err
}

func (b shellBox) start(job, script string) providers.Command {
	c := orPanic(b.create(job, script))
	orPanic(b.p.StartCommand(b.Context(), fence(1), c))
	return c
}

func (b shellBox) await(c providers.Command, want ...providers.CommandState) providers.CommandStatus {
	b.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		status, err := b.p.InspectCommand(b.Context(), c)
		if slices.Contains(want, status.State) {
			return status
		}
		if time.Now().After(deadline) {
			b.Fatalf("%s is %+v, %v; want a state of %v", c.Job, status, err, want)
		}
	}
}

func (b shellBox) signal(c providers.Command, kill bool) {
	if err := b.p.SignalCommand(b.Context(), c, kill); err != nil {
		b.Fatal(err)
	}
}

func TestCommandsOfJobs(t *testing.T) {
	tier.Real(t)
	b := newShellBox(t)
	b.commandRunsOnce()
	b.commandHasItsSettings()
	b.commandWithBadSettingsSaysWhy()
	b.like.User = "1234" // not that of the container
	b.commandRunsAloneUntilASignal()
	b.commandOutlivesItsReader()
}

func (b shellBox) commandHasItsSettings() {
	b.like = providers.Command{
		User: "1234:56", WorkingDir: "/bin", Env: map[string]string{"COLOR": "red"},
		Secrets: map[string]providers.Secret{"KEY": {Value: "open-sesame"}},
	}
	c := b.start("j-7", "echo $(id -u):$(id -g) $PWD $COLOR ${#KEY} $KEY; exit 1")
	c.Secrets = nil
	status := b.await(c, providers.CommandExited)
	output := orPanic(io.ReadAll(orPanic(b.p.ReadCommandLog(b.Context(), c, -1))))
	for _, text := range []string{string(output), status.Message} {
		if !strings.Contains(text, "1234:56 /bin red 11 ") || strings.Contains(text, "sesame") {
			b.Errorf("got %q, want the settings, with the secret masked", text)
		}
	}
}

func (b shellBox) commandWithBadSettingsSaysWhy() {
	for word, settings := range map[string]providers.Command{
		"stranger": {User: "stranger"},
		"nowhere":  {WorkingDir: "/nowhere"},
		"AS_JOB":   {Env: map[string]string{"AS_JOB": "mine"}},
		"NUL":      {Secrets: map[string]providers.Secret{"KEY": {Value: "open\x00sesame"}}},
	} {
		b.like = settings
		c, err := b.create("j-"+word, "true")
		if err != nil {
			if providers.ClassOf(err) != providers.Failed || !strings.Contains(err.Error(), word) {
				b.Errorf("%s: %v", word, err)
			}
			continue
		}
		orPanic(b.p.StartCommand(b.Context(), fence(1), c))
		if status := b.await(c, providers.CommandExited); status.Exit.Known || !strings.Contains(status.Message, word) {
			b.Errorf("%s: %+v", word, status)
		}
	}
}

func (b shellBox) commandRunsOnce() {
	c := b.start("j-1", "echo $AS_JOB >>/runs; cat /runs; exit 126")
	b.await(c, providers.CommandExited)
	status := orPanic(b.p.StartCommand(b.Context(), fence(2), c))
	output := orPanic(io.ReadAll(orPanic(b.p.ReadCommandLog(b.Context(), c, -1))))
	if status.Exit != (providers.Exit{Known: true, Code: 126}) || string(output) != "j-1\n" {
		b.Errorf("%+v with the output %q", status, output)
	}
}

func (b shellBox) commandRunsAloneUntilASignal() {
	const script = "touch /begun; sleep 777; true"
	c := b.start("j-2", script)
	b.await(b.start("j-3", "until test -e /begun; do sleep 0.1; done"), providers.CommandExited)
	if _, err := b.create("j-4", script); providers.ClassOf(err) != providers.Failed {
		b.Errorf("the same command beside it: %v", err)
	}
	b.signal(c, false)
	if status := b.await(c, providers.CommandExited); status.Exit.Code != 143 {
		b.Errorf("after SIGTERM: %+v", status)
	}
}

// commandOutlivesItsReader starts a command as a node does that then dies.
func (b shellBox) commandOutlivesItsReader() {
	c := orPanic(b.create("j-5", "while true; do echo working; echo >>/rounds; sleep 0.05; done"))
	conn := orPanic(b.engine().ExecAttach(b.Context(), c.ID, client.ExecAttachOptions{}))
	orPanic(conn.Reader.Peek(1))
	conn.Close()
	b.await(b.start("j-6", ": >/rounds; until test $(wc -l </rounds) -gt 5; do sleep 0.1; done"), providers.CommandExited)
	b.await(c, providers.CommandRunning)
	b.signal(c, true)
	if status := b.await(c, providers.CommandGone, providers.CommandExited); status.Exit.Code == abandonedCode {
		b.Errorf("the engine's own code counts as that of the command: %+v", status)
	}
}
