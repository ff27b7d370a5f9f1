package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/app"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestInvisibleEndsOfASecretGetAWarning(t *testing.T) {
	for _, c := range []struct{ flags, value, want string }{
		{"", "hunter2\r\n", ""},
		{"", "hunter2\n\n", "ends with a newline"},
		{"", "hunter2 \r\n", "or a space"},
		{"", "\ufeffhunter2\n", "byte order mark"},
		{"--from-file -", "hunter2\n", "ends with a newline"},
		{"--from-file -", "two\nlines\n", ""},
	} {
		f := newFake().answer("SetSecret", &pb.Secret{Name: "namespaces/default/secrets/db"}, nil)
		r := run(t, f, c.value, strings.Fields("secret set db "+c.flags)...)
		checkSimulated(t, r, app.ExitOK, c.want)
		if got := r.err.String(); strings.Contains(got, "warning") != (c.want != "") || strings.Contains(got, "hunter2") {
			t.Errorf("%q: %s", c.value, got)
		}
	}
}
