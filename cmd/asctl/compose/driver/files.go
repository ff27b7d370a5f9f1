package driver

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/load"
	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// Flags are the flags that only Compose files take.
type Flags struct {
	Name               string
	Profiles, EnvFiles []string
	Options            translate.Options
	RenameFrom         string
	RemoveOrphans      bool
	SkipDataCheck      []string
	// Restore is for manifests, too.
	Restore apply.Restore
	// Prune is only for manifests; an apply says so.
	Prune bool
	// Verbose prints each step of a deploy, and on a terminal all that a log gets.
	Verbose bool
}

// Files are the Compose files of a command line.
type Files struct {
	Files []load.File
	// input is nil until the files are loaded. A pipe that --env-file names can be read only once.
	input *translate.Input
}

// ReadIfCompose returns the files if one of them is a Compose file, and otherwise nil. It then leaves standard input and
// pipes as they were, and all errors to the reader of manifests.
func ReadIfCompose(c *app.App, names []string) (*Files, error) {
	isCompose := func(name string) bool { return load.FormatOf(peek(c, name)) == load.Compose }
	if !slices.ContainsFunc(names, isCompose) {
		return nil, nil
	}
	return ReadFiles(c, names)
}

// peek returns the beginning of a regular file or of standard input, or nil.
func peek(c *app.App, name string) []byte {
	if name == "-" {
		head, err := io.ReadAll(io.LimitReader(c.In, load.MaxFileSize+1))
		if len(head) <= load.MaxFileSize {
			err = cmp.Or(err, io.EOF)
		}
		c.In = &replay{head: bytes.NewReader(head), end: err, rest: c.In}
		return head
	}
	if info, err := os.Stat(c.Path(name)); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	head, _ := readHead(c, name)
	return head
}

// replay repeats what was read from an input, with the error that ended it, and then reads on. A terminal reports the
// end of a file only once, and may have the answer to a question after it.
type replay struct {
	head *bytes.Reader
	end  error
	rest io.Reader
}

func (r *replay) Read(p []byte) (int, error) {
	if r.head.Len() > 0 {
		return r.head.Read(p)
	}
	if end := r.end; end != nil {
		r.end = nil
		return 0, end
	}
	return r.rest.Read(p)
}

// readHead reads one byte more than a Compose file may have.
func readHead(c *app.App, name string) ([]byte, error) {
	in := c.In
	if name != "-" {
		f, err := os.Open(c.Path(name))
		if err != nil {
			return nil, app.FileError(name, err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	head, err := io.ReadAll(io.LimitReader(in, load.MaxFileSize+1))
	return head, app.FileError(name, err)
}

// ReadFiles reads files that must all be Compose files.
func ReadFiles(c *app.App, names []string) (*Files, error) {
	in := &Files{}
	for _, name := range names {
		if info, err := os.Stat(c.Path(name)); name != "-" && err == nil && info.IsDir() {
			return nil, app.Usagef("%s is a directory: name each Compose file with -f", name)
		}
		content, err := readHead(c, name)
		if err != nil {
			return nil, err
		}
		if load.FormatOf(content) == load.Manifest {
			return nil, app.Usagef("%s is a manifest, not a Compose file: give it to asctl apply by itself", name)
		}
		in.Files = append(in.Files, load.File{Name: name, Content: content})
	}
	return in, nil
}

// load returns the project and the options for it. Without -p, the namespace of -n is also the project's name, so that
// two copies of a project do not share their volumes.
func (in *Files) load(
	ctx context.Context, c *app.App, f *Flags,
) (*translate.Input, translate.Options, error) {
	options := f.Options
	if c.Flags.NamespaceGiven {
		options.Namespace = c.Flags.Namespace
	}
	if in.input != nil {
		return in.input, options, nil
	}
	o := load.Options{
		Files: in.Files, Directory: c.Dir, Name: cmp.Or(f.Name, options.Namespace), Profiles: f.Profiles,
		EnvFiles: f.EnvFiles,
	}
	if c.Environ != nil {
		o.Environment = c.Environ()
	}
	var err error
	in.input, err = load.Load(ctx, o)
	return in.input, options, err
}

// Translate returns the project as manifests.
func (in *Files) Translate(ctx context.Context, c *app.App, f *Flags) (*translate.Project, error) {
	input, o, err := in.load(ctx, c, f)
	if err != nil {
		return nil, err
	}
	o.Provider = cmp.Or(o.Provider, apply.DefaultProvider)
	o.Balancer = cmp.Or(o.Balancer, apply.DefaultBalancer)
	o.Pool = cmp.Or(o.Pool, apply.DefaultPool)
	project, err := translate.Translate(input, o)
	if err != nil {
		return nil, err
	}
	if o.Namespace != "" && f.Name == "" && len(project.Volumes) > 0 {
		project.Warnings = append(project.Warnings, fmt.Sprintf("the volumes are named %s_*, after --namespace; "+
			"for the data of a Compose project with another name, add -p NAME", project.Name))
	}
	return project, nil
}

// Outline returns the project's names and the order of its services, whether or not it can be translated.
func (in *Files) Outline(ctx context.Context, c *app.App, f *Flags) (*translate.Project, error) {
	input, o, err := in.load(ctx, c, f)
	if err != nil {
		return nil, err
	}
	return translate.Outline(input, o)
}
