// Package app has what the commands of asctl share: the process's streams, the global flags, the connection to the
// cluster, exit codes, and the ways to show results, to wait, and to ask. It knows no command.
package app

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
)

// App is one run of asctl.
type App struct {
	In       io.Reader
	Out, Err io.Writer
	// Terminals can be asked on, redrawn and coloured.
	InTerminal, OutTerminal, ErrTerminal bool
	// Width returns the number of columns of the terminal.
	Width func() int
	// Env returns an environment variable.
	Env func(string) string
	// Environ returns all environment variables, as NAME=VALUE, for Compose files. It may be nil.
	Environ func() []string
	Now     func() time.Time
	// Dir is the directory of relative paths. Empty: the working directory.
	Dir string
	// Dial replaces the network in tests.
	Dial func(context.Context, string) (net.Conn, error)

	Flags Flags
	// Converges reports that the command can be repeated as it is, without a request id. It is set before Connect.
	Converges bool
	// ChangesOlderNodes reports that the command may change a cluster that is older than asctl. It is set before Connect.
	ChangesOlderNodes bool
	// OmitsWrites reports that the command sums up what it creates and updates, so Done prints only other changes.
	OmitsWrites bool
	// CompletesLine reports that a shell asks for the completions of a line. It is set before the commands are built.
	CompletesLine bool

	conn *client.Cluster
	// dryRunShown reports that the output says that nothing was changed.
	dryRunShown bool
	// finishingNamed has the groups whose finishing instances were named.
	finishingNamed map[string]bool
}

// Connect returns the connection to the cluster. The first call opens it.
func (a *App) Connect() (*client.Cluster, error) {
	if a.conn != nil {
		return a.conn, nil
	}
	a.showContextWarnings()
	conn, err := a.ConnectTo(a.Flags.Addresses)
	a.conn = conn
	return conn, err
}

// ConnectTo returns a new connection to servers at other addresses than those that were given.
func (a *App) ConnectTo(addresses []string) (*client.Cluster, error) {
	if a.Flags.contextErr != nil {
		return nil, Usage(a.Flags.contextErr)
	}
	options := client.Options{
		Addresses: addresses,
		Timeout:   a.Flags.Timeout,
		RequestID: a.Flags.RequestID,
		Converges: a.Converges,
		DryRun:    a.Flags.DryRun,
		Notice:    func(text string) { a.Note("%s", text) },
		Dial:      a.Dial,

		RefusesOlderNodes: !a.ChangesOlderNodes,
	}
	var err error
	if options.TLS, err = a.TLSFiles().Config(); err != nil {
		return nil, err
	}
	if options.Token, err = a.token(); err != nil {
		return nil, err
	}
	conn, err := client.New(options)
	return conn, Usage(err)
}

// Close closes the connection if there is one.
func (a *App) Close() {
	if a.conn != nil {
		_ = a.conn.Close()
	}
}

// Call calls a method of the API by its name. If the request has a list and the error is about items of it, the error
// names them as they were typed.
func (a *App) Call(ctx context.Context, method string, request proto.Message) (proto.Message, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, err
	}
	response, err := client.Call(ctx, conn, method, request)
	if err != nil {
		return nil, &requestError{error: err, request: request}
	}
	return response, nil
}

// AdmitChanges returns the error that the command's first change would get from a cluster that is older than asctl.
func (a *App) AdmitChanges(ctx context.Context) error {
	conn, err := a.Connect()
	if err != nil {
		return err
	}
	return conn.AdmitChanges(ctx)
}

// Note writes a line for people to standard error.
func (a *App) Note(format string, args ...any) {
	fmt.Fprintln(a.Err, output.Escape(fmt.Sprintf(format, args...)))
}

// WriteLog writes the output of an instance: escaped to a terminal, and as it is to a file or a program.
func (a *App) WriteLog(text string) error {
	if a.OutTerminal {
		text = output.Escape(text)
	}
	_, err := io.WriteString(a.Out, text)
	return err
}

// Path returns the path of a file that the command line names.
func (a *App) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(a.Dir, name)
}

// ReadFile reads a file that the command line names.
func (a *App) ReadFile(name string) ([]byte, error) {
	content, err := os.ReadFile(a.Path(name))
	return content, FileError(name, err)
}

// Namespace returns the full name of the namespace to work in.
func (a *App) Namespace() string { return resource.NamespaceName(a.Flags.Namespace) }

// FullName returns the full name of a resource that the command line names.
func (a *App) FullName(k *resource.Kind, typed string) (string, error) {
	return k.FullName(a.Flags.Namespace, typed)
}

// InColor reports whether output to a stream is coloured, given whether it is a terminal.
func (a *App) InColor(terminal bool) bool { return terminal && a.Env("NO_COLOR") == "" }
