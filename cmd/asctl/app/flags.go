package app

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"
	"github.com/spf13/pflag"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/sys/units"
)

// Flags are the flags that all commands have.
type Flags struct {
	Context   string
	Addresses []string
	Namespace string
	// These secure the connection; see client.TLSFiles.
	CACert, ClientCert, ClientKey, TLSServerName string
	TokenFile                                    string
	Format                                       string
	Wait, Watch, Yes, DryRun                     bool
	Timeout                                      time.Duration
	RequestID                                    string
	NoHeaders                                    bool
	// Query selects from JSON what is written. nil: all.
	Query *gojq.Code
	// NamespaceGiven and FormatGiven report that the command line has the flag.
	NamespaceGiven, FormatGiven bool

	query      string // --jq as typed
	env        func(string) string
	registered *pflag.FlagSet
	contextErr error // why the context cannot be used
	// target names the context that has given the address, or is empty.
	target string
	// contextWarnings are shown when the command connects.
	contextWarnings []string
}

// Register adds the flags. Read sets some of them from the environment.
func (f *Flags) Register(flags *pflag.FlagSet, env func(string) string) {
	f.env, f.registered = env, flags
	flags.StringVar(&f.Context, "context", "", "use the context `name` (default: see asctl context use)")
	flags.StringSliceVar(&f.Addresses, "addr", []string{defaultAddress},
		"`address` of a server's gRPC port, as HOST:PORT or a URL; several are tried in order")
	flags.StringVarP(&f.Namespace, "namespace", "n", defaultNamespace, "`namespace` to work in")
	flags.StringVar(&f.CACert, "ca-cert", "", "use TLS, and trust servers whose certificates an authority in `file` has signed")
	flags.StringVar(&f.ClientCert, "client-cert", "", "identify yourself with the certificate in `file`")
	flags.StringVar(&f.ClientKey, "client-key", "", "read the key of --client-cert from `file`")
	flags.StringVar(&f.TLSServerName, "tls-server-name", "", "expect `name` in the servers' certificates (default: the host in the address)")
	flags.StringVar(&f.TokenFile, "token-file", "", "identify yourself with the token in `file`")
	flags.StringVarP(&f.Format, "output", "o", output.Table, "output `format`: "+strings.Join(output.Formats, ", "))
	flags.StringVar(&f.query, "jq", "", "select from the JSON output with a jq `expression`")
	flags.BoolVar(&f.NoHeaders, "no-headers", false, "leave out the titles of tables")
	flags.BoolVar(&f.Wait, "wait", false,
		"wait until the activity or refresh that the command starts has ended; Ctrl-C stops only the waiting")
	flags.BoolVarP(&f.Watch, "watch", "w", false, "keep watching and print changes (get and list)")
	flags.BoolVar(&f.Yes, "yes", false, "do not ask for confirmation; required if standard input is not a terminal")
	flags.BoolVar(&f.DryRun, "dry-run", false, "let the server check the change without making it")
	flags.DurationVar(&f.Timeout, "timeout", 0, "time limit (default 15s for a request, 10m for --wait, none for a refresh)")
	flags.StringVar(&f.RequestID, "request-id", "",
		"`id` by which the servers remember the change: repeated with the same id, it is made once (default: random)")
	units.AcceptDays(flags.Lookup("timeout"))
}

// Read checks the flags after the command line was parsed. ownFormats are output formats that only this command has.
func (f *Flags) Read(flags *pflag.FlagSet, ownFormats ...string) error {
	f.readSettings()
	f.FormatGiven = flags.Changed("output")
	f.NamespaceGiven = flags.Changed("namespace")
	if err := f.readQuery(); err != nil {
		return err
	}
	if err := output.CheckFormat(f.Format); err != nil && !slices.Contains(ownFormats, f.Format) {
		return err
	}
	if err := resource.CheckID(f.Namespace); err != nil {
		return fmt.Errorf("--namespace: %w", err)
	}
	if f.Timeout < 0 {
		return fmt.Errorf("--timeout must not be negative, got %s", f.Timeout)
	}
	f.Addresses = slices.DeleteFunc(f.Addresses, func(s string) bool { return s == "" })
	if len(f.Addresses) == 0 {
		return errors.New("--addr must not be empty")
	}
	return nil
}

// NamespacePreset names what has chosen the namespace in place of -n, or returns "" if nothing has.
func (f *Flags) NamespacePreset() string {
	switch {
	case f.NamespaceGiven:
		return ""
	case f.env("AS_NAMESPACE") != "":
		return "AS_NAMESPACE"
	case f.Namespace != defaultNamespace:
		return "the context"
	}
	return ""
}

// readQuery compiles --jq, which needs JSON.
func (f *Flags) readQuery() error {
	if f.query == "" {
		return nil
	}
	if f.FormatGiven && f.Format != output.JSON {
		return fmt.Errorf("--jq needs -o json, not -o %s", f.Format)
	}
	f.Format, f.FormatGiven = output.JSON, true
	var err error
	if f.Query, err = output.ParseQuery(f.query); err != nil {
		return fmt.Errorf("--jq: %w", err)
	}
	return nil
}
