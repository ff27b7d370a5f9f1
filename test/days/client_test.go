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

// caller is the run of a seed, whatever its world.
type caller interface{ base() *simulation }

func (s *simulation) base() *simulation { return s }

func callAs[Request, Response any](c caller, token string, m method[Request, Response], r Request) (response Response, err error) {
	ctx := metadata.AppendToOutgoingContext(context.Background(), "authorization", "Bearer "+token)
	c.base().unlocked(func() { response, err = m(ctx, r) })
	return response, err
}

// call makes a call as the administrator, which has to succeed.
func call[Request, Response any](c caller, m method[Request, Response], r Request) Response {
	s := c.base()
	s.t.Helper()
	response, err := callAs(s, s.token, m, r)
	s.must(err)
	return response
}

// asctl runs a command with the files as its input.
func (d *days) asctl(args ...string) bool { return d.command(d.files.render(), args...) }

// command runs asctl in this process, and reports whether it has succeeded.
func (s *simulation) command(input string, args ...string) bool {
	var output bytes.Buffer
	env := map[string]string{"AS_TOKEN": s.token}
	process := &app.App{
		In: strings.NewReader(input), Out: &output, Err: &output, Now: time.Now,
		Width: func() int { return 160 },
		Env:   func(name string) string { return env[name] },
		Dial:  func(ctx context.Context, _ string) (net.Conn, error) { return s.leader.Dial(ctx) },
	}
	var code int
	s.unlocked(func() { code = command.Run(context.Background(), process, args) })
	s.logf("$ asctl %s\n%s", strings.Join(args, " "), &output)
	return code == 0
}
