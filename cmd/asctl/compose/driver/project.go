package driver

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
)

// project is a Compose project beside what the cluster has of it.
type project struct {
	*app.App
	conn  grpc.ClientConnInterface
	model *translate.Project
	// files and flags are what the model is translated from. A deletion has neither.
	files *Files
	flags Flags
	// hasPushed reports that the namespace may have layers from this command.
	hasPushed bool
	// namespace is the full name.
	namespace string
	request   apply.Request
	cluster   apply.Cluster
	// plan is nil until it is made, and for a deletion.
	plan *apply.Plan
	// commandSecrets are the ids of those that this command has set.
	commandSecrets []string
	// startTime is nil if the command sets no mark, and digest is empty until it has set one.
	startTime *timestamppb.Timestamp
	digest    string
	// localStart is when the command found that its namespace does not exist, by its own clock.
	localStart time.Time
	// board and repeats are nil unless a person watches an apply.
	board   *serviceBoard
	repeats *repeats
}

// newProject connects, and reads what the project's namespace has. The model is only an outline.
func newProject(ctx context.Context, c *app.App, in *Files, flags *Flags) (*project, error) {
	outline, err := in.Outline(ctx, c, flags)
	if err != nil {
		return nil, err
	}
	p := &project{App: c, model: outline, namespace: resource.NamespaceName(outline.Namespace), request: in.request(flags)}
	c.NoteTarget("project " + outline.Name + ", namespace " + outline.Namespace)
	c.Converges = true
	p.conn, err = c.Connect()
	if err != nil {
		return nil, err
	}
	return p, p.readNamespace(ctx)
}

func (in *Files) request(flags *Flags) apply.Request {
	r := apply.Request{
		Flags: flags.Options, HasProjectName: flags.Name != "", RenameFrom: flags.RenameFrom, RemoveOrphans: flags.RemoveOrphans,
		Restore: flags.Restore, SkipDataCheck: flags.SkipDataCheck,
	}
	for _, f := range in.Files {
		r.Files = append(r.Files, filepath.Base(f.Name))
	}
	for _, name := range flags.EnvFiles {
		r.EnvFiles = append(r.EnvFiles, filepath.Base(name))
	}
	slices.Sort(r.Files)
	slices.Sort(r.EnvFiles)
	return r
}

// openProject translates the files for the cluster, and prints the warnings.
func openProject(ctx context.Context, c *app.App, in *Files, typed *Flags, isApply bool) (*project, error) {
	if _, _, err := in.load(ctx, c, typed); err != nil {
		return nil, err
	}
	flags := *typed
	flags.Options = in.request(typed).Additions()
	p, err := newProject(ctx, c, in, typed)
	if err == nil && isApply { // before a build, which may take minutes
		err = c.AdmitChanges(ctx)
	}
	if err == nil && isApply {
		err = p.begin(ctx)
	}
	if err == nil {
		p.warnOfPreset()
		err = p.readSurroundings(ctx)
	}
	if err == nil {
		flags.Options, err = apply.Options(p.model, p.request, &p.cluster)
		err = app.Usage(err)
	}
	model, mistakes := in.Translate(ctx, c, &flags)
	if err := cmp.Or(mistakes, err); err != nil { // mistakes in the files need no cluster
		return nil, err
	}
	p.model = model
	p.files = in
	p.flags = flags
	if isApply && wantsBoard(c, flags.Verbose) {
		p.openBoard()
		p.repeats = p.readRepeats()
	}
	for _, warning := range p.withoutRepeats(model.Warnings) {
		c.Note("warning: %s", warning)
	}
	for _, note := range p.withoutRepeats(model.Notes) {
		c.Note("note: %s", note)
	}
	p.maskOutput(ctx)
	return p, nil
}

func (p *project) groupName(id string) string { return p.namespace + "/groups/" + id }

func (p *project) owner() apply.Owner {
	return apply.Owner{Project: p.model, RenameFrom: p.request.RenameFrom}
}

// documentOf returns a document that only names the group or the configuration of a service.
func (p *project) documentOf(k *resource.Kind, s *translate.Service) *manifest.Document {
	return &manifest.Document{
		File: s.At.File, Line: s.At.Line, Kind: changeset.ManifestKind(k, ""), Namespace: p.model.Namespace, Name: s.ID,
	}
}
