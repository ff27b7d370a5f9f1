package docker

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func checkFor(t *testing.T, p *Provider, timeout time.Duration, command ...string) (int32, error) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return p.Exec(ctx, testHost, "i-1", providers.ExecOptions{Command: command, Check: true, Stdout: io.Discard, Stderr: io.Discard})
}

func TestCheckThatCannotStartHasNoExitCode(t *testing.T) {
	tier.Real(t)
	b := newShellBox(t)
	const script = `cat; echo '#!/missing' > /orphan; echo text > /text; chmod +x /orphan /text; exit 1`
	if code, err := checkFor(t, b.p, time.Minute, "sh", "-c", script); code != 1 || err != nil {
		t.Fatalf("code %d, %v", code, err)
	}
	for _, command := range []string{"missing", "/ready", "/orphan", "/text"} {
		if code, err := checkFor(t, b.p, time.Minute, command); err == nil || !strings.Contains(err.Error(), "cannot start") {
			t.Errorf("%s: code %d, %v", command, code, err)
		}
	}
}

func TestCheckThatHangsIsKilledWithoutZombies(t *testing.T) {
	tier.Soak(t, "docker")
	b := newShellBox(t)
	command := []string{"sh", "-c", "sleep 500 | cat; exit 1"}
	others := func() int {
		return int(orPanic(checkFor(t, b.p, time.Minute, "sh", "-c", "set /proc/[0-9]*; exit $#"))) - 2
	}
	timeOut := func() {
		if code, err := checkFor(t, b.p, 2*time.Second, command...); err == nil {
			t.Fatalf("code %d", code)
		}
		awaitCount(t, "further processes", 0, others)
	}
	timeOut()

	ofDeadNode := client.ExecCreateOptions{Cmd: command, Env: []string{checkVariable + "1"}, AttachStdout: true}
	s := orPanic(b.p.engine(testHost).startSession(t.Context(), "i-1", containerName("i-1"), ofDeadNode))
	awaitCount(t, "further processes", 3, others)
	s.conn.Close()
	timeOut()
}

func TestChecksDoNotPileUpWithoutAShell(t *testing.T) {
	tier.Soak(t, "docker")
	d := sharedDaemon(t)
	id := launch(t, newProvider(t, d), specOf("i-1")).ID
	for range 3 {
		for _, name := range []string{"sleep", "yes"} {
			if code, err := checkFor(t, newProvider(t, d), time.Second, "/machine", "run", name, "0"); err == nil {
				t.Fatalf("%s: code %d", name, code)
			}
		}
	}
	awaitCount(t, "processes", 3, func() int {
		return len(orPanic(d.Client.ContainerTop(t.Context(), id, client.ContainerTopOptions{})).Processes)
	})
	p := newProvider(t, d)
	orPanic(0, p.Signal(t.Context(), fence(1), testHost, "i-1"))
	time.Sleep(holdInterval + outputTimeout) // see abandonCheck
	if m := waitStopped(t, p); m.Exit != (providers.Exit{Known: true}) || m.Interrupted {
		t.Errorf("after the signal: %+v", m)
	}
}
