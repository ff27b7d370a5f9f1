package app

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/cmd/asctl/manifest"
)

const (
	defaultAddress   = "127.0.0.1:7400"
	defaultNamespace = "default"
)

// setting is a flag that a variable of the environment and a context can set, too.
type setting struct {
	flag, variable, fallback string
	file                     bool // the value is the name of a file
}

var settings = []setting{
	{flag: "addr", variable: "AS_ADDR", fallback: defaultAddress},
	{flag: "namespace", variable: "AS_NAMESPACE", fallback: defaultNamespace},
	{flag: "ca-cert", variable: "AS_CACERT", file: true},
	{flag: "client-cert", variable: "AS_CLIENT_CERT", file: true},
	{flag: "client-key", variable: "AS_CLIENT_KEY", file: true},
	{flag: "tls-server-name", variable: "AS_TLS_SERVER_NAME"},
	{flag: "token-file", variable: "AS_TOKEN_FILE", file: true},
}

// readSettings sets each flag that the command line does not have from the environment, or else from the context. An
// error about the context is kept for commands that connect, because others repair it.
func (f *Flags) readSettings() {
	var context contexts.Context
	context, f.contextErr = f.context()
	for _, s := range settings {
		flag := f.registered.Lookup(s.flag)
		if flag.Changed {
			continue
		}
		value := cmp.Or(f.chosenEnv(s.variable, context), context[s.flag], s.fallback)
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			_ = list.Replace(strings.Split(value, ",")) // never fails for texts
		} else {
			_ = flag.Value.Set(value)
		}
	}
	if strings.Join(f.Addresses, ",") != cmp.Or(context["addr"], defaultAddress) {
		f.target = ""
	}
}

// NoteTarget prints the first line of a command that applies files: where they go. It names the context only if no
// flag or variable has replaced its address.
func (a *App) NoteTarget(place string) {
	if a.Flags.contextErr == nil {
		a.Note("%s, %s", place, cmp.Or(a.Flags.target, "at "+strings.Join(a.Flags.Addresses, ",")))
	}
}

// chosenEnv returns a variable, unless the docker provider has set it and the user has chosen another address.
func (f *Flags) chosenEnv(variable string, context contexts.Context) string {
	value, provided := f.env(variable), f.env("AS_DEFAULT_ADDR")
	switch {
	case provided == "":
	case variable == "AS_ADDR" && value == provided && context["addr"] != "":
		return ""
	case variable == "AS_CACERT" && value == "/.as/ca.pem":
		isOther := func(address string) bool { return !slices.Contains(strings.Split(provided, ","), address) }
		if slices.ContainsFunc(f.Addresses, isOther) { // addr is the first of settings
			return ""
		}
	}
	return value
}

// context returns the context that is named by --context, AS_CONTEXT or the file itself. It may be nil.
func (f *Flags) context() (contexts.Context, error) {
	file, err := contexts.Read(f.env)
	if err != nil {
		return nil, err
	}
	f.contextWarnings = file.Warnings
	name := f.contextName(file)
	if name == "" {
		return nil, nil
	}
	f.target = "context " + name
	context, err := file.Get(name)
	if err = cmp.Or(err, checkContext(name, context)); err != nil {
		return nil, err
	}
	return context, nil
}

// checkContext returns an error for a key that is not a setting.
func checkContext(name string, context contexts.Context) error {
	for _, key := range slices.Sorted(maps.Keys(context)) {
		if valid := settingFlags(); !slices.Contains(valid, key) {
			return fmt.Errorf("context %s: %s is not one of %s%s", name, key, strings.Join(valid, ", "), manifest.Suggest(key, valid))
		}
	}
	return nil
}

// showContextWarnings shows the warnings of the file of contexts, once.
func (a *App) showContextWarnings() {
	for _, warning := range a.Flags.contextWarnings {
		a.Note("warning: %s", warning)
	}
	a.Flags.contextWarnings = nil
}

// WarnOfContexts reports what in the file has no effect, or makes commands fail.
func (a *App) WarnOfContexts(file *contexts.File) {
	a.showContextWarnings()
	for _, key := range slices.Sorted(maps.Keys(file.Unknown)) {
		a.Note("warning: the key %s is ignored: settings belong below contexts.NAME", key)
	}
	if _, err := file.Get(file.Current); file.Current != "" && err != nil {
		a.Note("warning: current: %v", err)
	}
	for _, name := range file.Names() {
		if err := checkContext(name, file.Contexts[name]); err != nil {
			a.Note("warning: %v", err)
		}
	}
}

func (f *Flags) contextName(file *contexts.File) string {
	return cmp.Or(f.Context, f.env("AS_CONTEXT"), file.Current)
}

// ContextName returns the name of the context that commands use. It is empty if they use none.
func (a *App) ContextName(file *contexts.File) string { return a.Flags.contextName(file) }

// Given changes a context as the settings on the command line say. An empty value removes a setting.
func (a *App) Given(context contexts.Context) error {
	changed := false
	for _, s := range settings {
		flag := a.Flags.registered.Lookup(s.flag)
		if !flag.Changed {
			continue
		}
		changed = true
		value := flag.Value.String()
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			value = strings.Join(list.GetSlice(), ",")
		}
		if value == "" {
			delete(context, s.flag)
			continue
		}
		if s.file {
			if client.IsPEM(value) { // the file of contexts holds no keys
				return Usagef("--%s: a context needs the name of a file, not its text", s.flag)
			}
			var err error
			if value, err = filepath.Abs(a.Path(value)); err != nil {
				return err
			}
		}
		context[s.flag] = value
	}
	if !changed {
		return Usagef("nothing to set: expected one or more of --%s", strings.Join(settingFlags(), ", --"))
	}
	return nil
}

func settingFlags() []string {
	var names []string
	for _, s := range settings {
		names = append(names, s.flag)
	}
	return names
}

// token returns the token that is sent with each call. --token-file wins over AS_TOKEN, and that over AS_TOKEN_FILE.
func (a *App) token() (string, error) {
	token, file := a.Env("AS_TOKEN"), a.Flags.TokenFile
	if file == "" || token != "" && !a.Flags.registered.Changed("token-file") {
		return token, nil
	}
	content, err := os.ReadFile(a.Path(file))
	if err != nil {
		return "", fmt.Errorf("the token cannot be read: %w", err)
	}
	if token = strings.TrimSpace(string(content)); token == "" {
		a.Note("warning: the token file %s is empty, so no token is sent", file)
	}
	return token, nil
}

// TLSFiles returns the files that the connection is secured with.
func (a *App) TLSFiles() client.TLSFiles {
	files := client.TLSFiles{
		Authority: a.Flags.CACert, Certificate: a.Flags.ClientCert, Key: a.Flags.ClientKey, ServerName: a.Flags.TLSServerName,
	}
	for _, file := range []*string{&files.Authority, &files.Certificate, &files.Key} {
		if *file != "" && !client.IsPEM(*file) {
			*file = a.Path(*file)
		}
	}
	return files
}
