package driver

import (
	"io"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
)

// typedLines returns one line for each read, as a terminal does. An empty one is Ctrl-D.
type typedLines []string

func (l *typedLines) Read(p []byte) (int, error) {
	if len(*l) == 0 {
		return 0, io.ErrNoProgress
	}
	line := (*l)[0]
	*l = (*l)[1:]
	if line == "" {
		return 0, io.EOF
	}
	return copy(p, line), nil
}

func TestAManifestOnATerminalEndsWithOneEndOfFile(t *testing.T) {
	c := &app.App{In: &typedLines{"kind: Group\n", "", "yes\n", ""}}
	if in, err := ReadIfCompose(c, []string{"-"}); in != nil || err != nil {
		t.Fatalf("got %v, %v for a manifest", in, err)
	}
	for _, want := range []string{"kind: Group\n", "yes\n"} {
		if got, err := io.ReadAll(c.In); string(got) != want || err != nil {
			t.Errorf("read %q, %v, want %q", got, err, want)
		}
	}
}
