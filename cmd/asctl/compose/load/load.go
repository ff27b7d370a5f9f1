// Package load reads Compose files, and the files that they name, with compose-go. It bounds what a file can cost,
// records the line of each key, and keeps the values of variables out of its messages. It uses no network.
package load

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
)

// File is a file that the command line names. Name is "-" for standard input.
type File struct {
	Name    string
	Content []byte
}

// Options say what to load.
type Options struct {
	Files []File
	// Directory is that of relative names. Empty: the working directory.
	Directory string
	// Environment has the variables of the process, as NAME=VALUE.
	Environment []string
	// Name, Profiles and EnvFiles are Compose's -p, --profile and --env-file.
	Name               string
	Profiles, EnvFiles []string
}

// reader holds the state of one load.
type reader struct {
	// current is the absolute working directory.
	current  string
	problems manifest.Problems
	warnings []string
	// isStopped reports that a limit was exceeded, after which nothing more is read.
	isStopped bool
	spent     cost
	// documents has the parsed Compose files, and texts all their text.
	documents map[string][]*document
	texts     []string
	// secretFiles has the paths that are read for variables or secrets.
	secretFiles map[string]bool
	// values has the names of the variables that were interpolated, by value.
	values map[string]string
	log    *capturedLog
}

// Load reads a project. The error is of type manifest.Problems. Mistakes that leave a project, such as a missing
// env_file, are in the result instead.
func Load(ctx context.Context, o Options) (*translate.Input, error) {
	current, err := filepath.Abs(o.Directory)
	if err != nil {
		return nil, manifest.Problems{{File: ".", Message: err.Error()}}
	}
	r := &reader{
		current: current, documents: map[string][]*document{}, secretFiles: map[string]bool{},
		values: map[string]string{}, log: captureLog(),
	}
	defer r.log.release()
	top, files := r.start(o)
	origin := &translate.Origin{At: translate.Position{File: r.shown(files[0].Filename)}}
	for _, f := range files {
		merge(origin, r.scan(f.Filename, top))
	}
	if len(r.problems) > 0 {
		return nil, r.problems
	}
	in := &translate.Input{Origin: origin, Texts: r.texts, Redact: r.redactValues}
	profiles := o.Profiles
	if len(profiles) == 0 {
		profiles = splitList(top.variables[consts.ComposeProfiles])
	}
	details := types.ConfigDetails{WorkingDir: top.directory, ConfigFiles: files, Environment: top.variables}
	if err := compose(ctx, in, details, profiles); err != nil {
		r.explain(err, origin)
		return nil, r.problems
	}
	r.noteLog(origin)
	r.noteOtherFiles(top, files)
	r.noteProfiles(in.Project, profiles)
	r.noteUnset(in)
	r.resolveEnvironments(in)
	r.readContents(in)
	if r.isStopped {
		dropCopies(in.Project)
	}
	in.Problems = r.problems
	in.Warnings = r.warnings
	return in, nil
}

// start parses the files of the command line, and returns the scope of the project.
func (r *reader) start(o Options) (scope, []types.ConfigFile) {
	top := scope{directory: r.current}
	var files []types.ConfigFile
	isStdin := func(f File) bool { return f.Name == "-" }
	if first := slices.IndexFunc(o.Files, func(f File) bool { return !isStdin(f) }); first >= 0 {
		top.directory = filepath.Dir(absolute(r.current, o.Files[first].Name))
	}
	for _, f := range o.Files {
		path := absolute(r.current, f.Name)
		if isStdin(f) {
			path = filepath.Join(r.current, "stdin")
		}
		r.parse(path, f.Content)
		files = append(files, types.ConfigFile{Filename: path, Content: append([]byte{}, f.Content...)})
	}
	top.variables = r.projectVariables(o, top.directory)
	top.variables[consts.ComposeProjectName] = r.projectName(o, top, files)
	return top, files
}

// projectName follows Compose: the flag, the variable, the last name in the files, or else the directory.
func (r *reader) projectName(o Options, top scope, files []types.ConfigFile) string {
	if name := cmp.Or(o.Name, top.variables[consts.ComposeProjectName]); name != "" {
		if loader.NormalizeProjectName(name) != name {
			r.refuse(translate.Position{File: "--project-name"},
				"%.80q must have only lower-case letters, digits, - and _, with a letter or digit first", name)
		}
		return name
	}
	written := ""
	for _, f := range files {
		for _, d := range r.documents[f.Filename] {
			if node := child(d.root, "name"); node != nil {
				written = cmp.Or(r.index(node, d.at(node), d, top, "").Value, written)
			}
		}
	}
	at := translate.Position{File: r.shown(files[0].Filename)}
	name := cmp.Or(loader.NormalizeProjectName(written), loader.NormalizeProjectName(filepath.Base(top.directory)))
	if name == "" {
		r.refuse(at, "the project has no name: give it one with -p")
	}
	if strings.ContainsFunc(written, func(c rune) bool { return c > unicode.MaxASCII }) {
		r.warn(at, "the project is named %s: as in Compose, name keeps only a-z, digits, - and _", name)
	}
	return name
}

// compose lets compose-go merge and check the files, and sets the input's project and model.
func compose(ctx context.Context, in *translate.Input, details types.ConfigDetails, profiles []string) (err error) {
	defer func() { // compose-go asserts types before it has checked them
		if cause := recover(); cause != nil {
			err = fmt.Errorf("a value has the wrong type, such as a number where text is expected (%v)", cause)
		}
	}()
	configure := func(o *loader.Options) {
		o.SetProjectName(details.Environment[consts.ComposeProjectName], true)
		o.Profiles = profiles
		o.SkipResolveEnvironment = true
		o.SkipResolveLabels = true
	}
	in.Model, err = loader.LoadModelWithContext(ctx, details, configure)
	if err != nil {
		return err
	}
	// compose-go's search for loops follows every path through depends_on, so the translation checks that key.
	model, _ := clone(in.Model).(map[string]any)
	services, _ := model["services"].(map[string]any)
	dependencies := map[string]any{}
	for name, service := range services {
		keys, _ := service.(map[string]any)
		dependencies[name] = keys["depends_on"]
		delete(keys, "depends_on")
	}
	options := loader.ToOptions(&details, []func(*loader.Options){configure})
	in.Project, err = loader.ModelToProject(model, options, details)
	if err != nil {
		return err
	}
	for name, service := range in.Project.Services {
		if err := loader.Transform(dependencies[name], &service.DependsOn); err != nil {
			return err
		}
		in.Project.Services[name] = service
	}
	return nil
}

func clone(value any) any {
	switch v := value.(type) {
	case map[string]any:
		m := make(map[string]any, len(v))
		for key, item := range v {
			m[key] = clone(item)
		}
		return m
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = clone(item)
		}
		return list
	}
	return value
}

// noteOtherFiles names the files that docker compose reads when it has no -f. They may have the project's volumes.
func (r *reader) noteOtherFiles(top scope, files []types.ConfigFile) {
	first := translate.Position{File: r.shown(files[0].Filename)}
	isRead := func(path string) bool { return r.documents[path] != nil }
	if list := top.variables[consts.ComposeFilePath]; list != "" {
		separator := cmp.Or(top.variables[consts.ComposePathSeparator], string(os.PathListSeparator))
		for name := range strings.SplitSeq(list, separator) {
			if path := absolute(top.directory, name); !isRead(path) {
				r.warn(first, "COMPOSE_FILE names %s, which asctl does not read; if the project needs it, add -f %[1]s",
					r.shown(path))
			}
		}
		return
	}
	stem := strings.TrimSuffix(files[0].Filename, filepath.Ext(files[0].Filename))
	for _, path := range []string{stem + ".override.yaml", stem + ".override.yml"} {
		if _, err := os.Stat(path); err == nil && !isRead(path) {
			r.warn(first, "docker compose without -f also reads %s; if the project needs it, add -f %[1]s", r.shown(path))
		}
	}
}

func (r *reader) noteProfiles(project *types.Project, profiles []string) {
	known := []string{"*"}
	for _, service := range project.AllServices() {
		known = append(known, service.Profiles...)
	}
	for _, profile := range profiles {
		if !slices.Contains(known, profile) {
			r.warnings = append(r.warnings, fmt.Sprintf("no service has the profile %.80q", profile))
		}
	}
}

// noteUnset names the variables that the active services use and nothing sets.
func (r *reader) noteUnset(in *translate.Input) {
	first := map[string]translate.Position{}
	var visit func(o *translate.Origin)
	visit = func(o *translate.Origin) {
		if o == nil {
			return
		}
		for _, name := range o.Unset {
			first[name] = cmp.Or(first[name], o.At)
		}
		for _, key := range sortedKeys(o.Below) {
			visit(o.Below[key])
		}
	}
	for _, name := range in.Project.ServiceNames() {
		visit(in.Origin.Find("services", name))
	}
	for _, section := range []string{"name", "volumes", "configs", "secrets"} {
		visit(in.Origin.Find(section))
	}
	if names := sortedKeys(first); len(names) > 0 {
		r.warn(first[names[0]], "not set, and so empty: %s", strings.Join(names, ", "))
	}
}

func splitList(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

func sortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }
