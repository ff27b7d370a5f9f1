package driver

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// masked returns a resource of a service as it may be printed. It may be nil.
func masked(service *translate.Service, m proto.Message) proto.Message {
	if m == nil {
		return nil
	}
	return service.Mask(m)
}

// maskOutput hides the project's credentials in all that the command prints from now on. The resources of an output
// format are masked field by field instead, which keeps their syntax.
func (p *project) maskOutput(ctx context.Context) {
	p.addEarlierValues()
	p.addUnknownPaths(ctx)
	messages := newMaskedWriter(p.Err, p.model, p.request)
	p.Err = messages
	if p.board != nil {
		p.board.mask = messages.mask
	}
	if !p.Flags.FormatGiven {
		p.Out = resultWriter{p.Out, p.model}
	}
}

// addEarlierValues lets the model mask the values that its variables had in the last apply.
func (p *project) addEarlierValues() {
	for _, s := range p.model.Services {
		p.model.AddEarlierValues(s, p.cluster.Configurations[s.ID], p.cluster.Groups[s.ID])
	}
	for _, g := range p.cluster.Groups {
		p.model.AddValuesInPaths(g)
	}
}

// addUnknownPaths hides the paths that only the cluster has, in the services that were applied with a credential.
func (p *project) addUnknownPaths(ctx context.Context) {
	readSecrets := sync.OnceValues(func() (map[string]*pb.Secret, error) {
		return changeset.ListByID[*pb.Secret](ctx, p.conn, resource.Secrets, p.namespace)
	})
	for id, g := range p.cluster.Groups {
		for _, part := range p.model.UnknownInPaths(g) {
			stored, err := readSecrets()
			hadCredentials := err != nil || len(recentCommandSecrets(id, stored)) > 0
			isInRemedies := strings.Contains(g.Name, string(part))
			if hadCredentials && !isInRemedies {
				p.model.Confidential = append(p.model.Confidential, part)
			}
		}
	}
	slices.Sort(p.model.Confidential)
}

// resultWriter masks standard output. Each write has whole lines.
type resultWriter struct {
	io.Writer
	model *translate.Project
}

func (w resultWriter) Write(p []byte) (int, error) {
	_, err := io.WriteString(w.Writer, w.model.MaskText(string(p)))
	return len(p), err
}

// quotedLine begins a line of the output of a job or a build.
const quotedLine = "  | "

// maskedWriter hides a project's credentials in all messages, wherever they come from. Each write has whole lines.
type maskedWriter struct {
	io.Writer
	values *strings.Replacer
	// parts is for the lines that quote output. It hides any part of any secret, which would garble the
	// names and commands in other lines.
	parts providers.Mask
}

func newMaskedWriter(to io.Writer, model *translate.Project, r apply.Request) *maskedWriter {
	// Hiding one of these words would garble the remedies, and so give it away.
	inRemedies := strings.Join(slices.Concat(r.Files, r.EnvFiles, []string{"password", "secret"}), " ")
	var pairs []string
	for _, value := range slices.Backward(model.Confidential) { // a value before those with which it begins
		if strings.Contains(strings.ToLower(inRemedies), strings.ToLower(string(value))) {
			continue
		}
		quoted := strconv.Quote(string(value))
		pairs = append(pairs, string(value), "***", quoted[1:len(quoted)-1], "***", strings.ToLower(string(value)), "***")
	}
	w := &maskedWriter{Writer: to, values: strings.NewReplacer(pairs...)}
	for _, service := range model.Services {
		for _, s := range service.Secrets {
			if len(s.Value) >= translate.MinHidden {
				w.parts.Add(string(s.Value))
			}
		}
		for _, value := range service.Credentials {
			w.parts.Add(string(value))
		}
	}
	for _, service := range model.Buildable {
		for _, value := range service.Hidden {
			w.parts.Add(string(value))
		}
	}
	return w
}

func (w *maskedWriter) Write(p []byte) (int, error) {
	_, err := io.WriteString(w.Writer, w.mask(string(p)))
	return len(p), err
}

func (w *maskedWriter) mask(lines string) string {
	var text strings.Builder
	for line := range strings.Lines(w.values.Replace(lines)) {
		if output, isQuoted := strings.CutPrefix(line, quotedLine); isQuoted {
			line = quotedLine + w.parts.Apply(output)
		}
		text.WriteString(line)
	}
	return text.String()
}

// maskedSteps returns the steps for a diff. Those that print fields are masked copies.
func (p *project) maskedSteps(ctx context.Context, steps []*changeset.Step) (copies []*changeset.Step) {
	stored, err := changeset.ListByID[*pb.Secret](ctx, p.conn, resource.Secrets, p.namespace)
	for _, s := range steps {
		shown := *s
		copies = append(copies, &shown)
		if s.Document == nil {
			continue
		}
		service := p.plan.Turn(serviceOf(s)).Service
		if s.Current != nil {
			change := translate.Change{Stored: s.Current, Wanted: s.Document.Spec, Paths: s.Document.Changes(s.Current)}
			if len(change.Paths) == 0 {
				continue
			}
			change.HadCredentials = err != nil || len(recentCommandSecrets(service.ID, stored)) > 0
			shown.Current = p.model.MaskStored(service, change)
		}
		shown.Document = new(*s.Document)
		shown.Document.Spec = service.Mask(s.Document.Spec)
	}
	return copies
}
