package days

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
)

const groupName = "namespaces/default/groups/worker"

// Invoke sends a call to the leader.
func (s *servers) Invoke(ctx context.Context, name string, request, response any, options ...grpc.CallOption) error {
	if s.leader == nil {
		return errors.New("no node leads")
	}
	return s.leader.Conn.Invoke(ctx, name, request, response, options...)
}

func (s *servers) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, errors.ErrUnsupported
}

type method[Request, Response any] = func(context.Context, Request, ...grpc.CallOption) (Response, error)

func callAs[Request, Response any](d *days, token string, m method[Request, Response], r Request) (response Response, err error) {
	ctx := metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer "+token)
	d.unlocked(func() { response, err = m(ctx, r) })
	return response, err
}

// call makes a call as the administrator, which has to succeed.
func call[Request, Response any](d *days, m method[Request, Response], r Request) Response {
	d.t.Helper()
	response, err := callAs(d, d.token, m, r)
	d.must(err)
	return response
}

// asctl runs a command in this process, with the files as its input, and reports whether it has succeeded.
func (d *days) asctl(args ...string) bool {
	var output bytes.Buffer
	env := map[string]string{"AS_TOKEN": d.token}
	process := &app.App{
		In: strings.NewReader(d.files.render()), Out: &output, Err: &output, Now: time.Now,
		Width: func() int { return 160 },
		Env:   func(name string) string { return env[name] },
		Dial:  func(ctx context.Context, _ string) (net.Conn, error) { return d.leader.Dial(ctx) },
	}
	var code int
	d.unlocked(func() { code = command.Run(context.Background(), process, args) })
	d.logf("$ asctl %s\n%s", strings.Join(args, " "), &output)
	return code == 0
}
