package docker

import (
	"bytes"
	"crypto/rand"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func runExec(t *testing.T, p *Provider, command string, input []byte, stdout, stderr io.Writer) (int32, error) {
	orPanic(p.Ensure(t.Context(), fence(1), specOf("i-1")))
	orPanic(p.Start(t.Context(), fence(1), testHost, "i-1"))
	return p.Exec(t.Context(), testHost, "i-1", providers.ExecOptions{
		Command: strings.Fields(command), Stdout: stdout, Stderr: stderr,
		Input: func(stdin io.Writer, _ func(uint, uint)) { _, _ = stdin.Write(input) },
	})
}

// wantExec checks that the provider's connection carries the end of the input, and the output that follows it.
func wantExec(t *testing.T, p *Provider) {
	input := make([]byte, 5_000_000)
	orPanic(rand.Read(input))
	var stdout, stderr bytes.Buffer
	code, err := runExec(t, p, "/machine run cat 3", input, &stdout, &stderr)
	if err != nil || code != 3 || !bytes.Equal(stdout.Bytes(), input) || stderr.String() != "5000000" {
		t.Errorf("code %d, %v, %d bytes, %q", code, err, stdout.Len(), &stderr)
	}
	_, err = runExec(t, p, "missing", nil, io.Discard, io.Discard)
	if providers.ClassOf(err) != providers.Failed || !strings.Contains(err.Error(), `start: "missing"`) {
		t.Errorf("a command that does not exist: %v", err)
	}
}

func TestExecOverSSH(t *testing.T) {
	tier.Real(t)
	wantExec(t, serveSSH(t, sharedDaemon(t), "ed25519").provider(t))
}

// stalling counts bytes. Its first write takes longer than the engine waits.
type stalling int

func (s *stalling) Write(p []byte) (int, error) {
	if *s == 0 {
		time.Sleep(3500 * time.Millisecond)
	}
	*s += stalling(len(p))
	return len(p), nil
}

func TestExecKeepsOutputForAReaderThatStallsAtTheExit(t *testing.T) {
	tier.Real(t)
	var got stalling
	want := orPanic(runExec(t, newProvider(t, sharedDaemon(t)), "/machine run flood 0", nil, &got, io.Discard))
	if got == 0 || int32(got/4096%251) != want {
		t.Errorf("read %d pages, want %d modulo 251", got/4096, want)
	}
}
