package command

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// newApplier returns an applier of the services' documents, which has no steps yet.
func (p *project) newApplier(c *call, services ...*translate.Service) (*applier, error) {
	a := &applier{
		call: c, conn: p.conn, prune: true, withGroup: map[string]bool{}, changed: map[string]*pb.Group{},
		beforeCheck: p.withoutFutureParts,
	}
	for _, s := range services {
		documents, err := s.Documents(p.model.Namespace, p.secretID)
		if err != nil {
			return nil, err
		}
		setsSize := p.isNew(s.ID) || s.Overlap == translate.NoContainer
		for _, d := range documents {
			d.ApplyDesired = d.Kind.Name == resource.Groups.Manifest && setsSize
		}
		a.documents = append(a.documents, documents...)
	}
	return a, nil
}

// isNew reports whether the service had never had its turn when the command began.
func (p *project) isNew(id string) bool { return p.groups[id].GetConfiguration().GetName() == "" }

// plan returns the steps for the services. Omitted fields are reset, as with --prune. But a Compose file cannot
// describe tasks or hooks, so only the rules that it once had are deleted.
func (p *project) plan(ctx context.Context, c *call, services ...*translate.Service) (*applier, error) {
	a, err := p.newApplier(c, services...)
	if err != nil {
		return nil, err
	}
	if err := a.plan(ctx); err != nil {
		return nil, err
	}
	a.steps = slices.DeleteFunc(a.steps, func(s *step) bool {
		rule, _ := s.current.(*pb.Rule)
		return s.document == nil && !p.owns(rule.GetLabels())
	})
	return a, nil
}

// serviceOf returns the id of the service that a step belongs to.
func serviceOf(s *step) string {
	if group := resource.GroupIn(s.name); group != "" {
		return group
	}
	return output.Last(s.name)
}

// withoutFutureParts takes from a resource what only earlier changes of the same command make valid.
func (p *project) withoutFutureParts(m proto.Message) {
	switch m := m.(type) {
	case *pb.Configuration:
		p.withoutNewSecrets(m)
	case *pb.Group:
		m.ServiceNames = slices.DeleteFunc(m.ServiceNames, p.isMoving)
		if g := p.groups[output.Last(m.Name)]; m.Exclusive && mustShrink(g) {
			m.Exclusive = false
			m.SharedVolumes = union(g.SharedVolumes, m.SharedVolumes)
		}
	}
}

// isMoving reports whether the file takes a service name from the service that has it.
func (p *project) isMoving(name string) bool {
	return slices.ContainsFunc(p.model.Services, func(s *translate.Service) bool {
		return slices.Contains(p.groups[s.ID].GetServiceNames(), name) && !slices.Contains(s.Group.ServiceNames, name)
	})
}

// check makes a dry run of all steps.
func (p *project) check(ctx context.Context, a *applier) []error {
	var failures []error
	if p.hasNamespace {
		failures = a.check(ctx)
	} else {
		failures = p.checkElsewhere(ctx, a)
	}
	for n, err := range failures {
		if flags := flagsToCure(err); flags != "" {
			failures[n] = fmt.Errorf("%w; choose another with %s", err, flags)
		}
	}
	if slices.ContainsFunc(failures, func(err error) bool { return flagsToCure(err) == "" }) {
		p.noteGuessedProvider()
	}
	return failures
}

// noteGuessedProvider says that the provider was only the one with hosts. The API does not tell its type, and one that
// runs no containers refuses the services for reasons that do not say so.
func (p *project) noteGuessedProvider() {
	provider := p.model.Services[0].Configuration.Provider
	hasRun := slices.ContainsFunc(slices.Collect(maps.Keys(p.configurations)), p.ownsConfiguration)
	if provider != composeProvider && !hasRun && !p.command.Flags().Changed("provider") {
		p.Note("note: the provider is %s, the only one with hosts; Compose files need one of type docker, "+
			"which asctl cluster up sets up", provider)
	}
}

// flagsToCure returns the flags that help if the server lacks the provider or the pool. Other refusals have the same
// reasons and fields, so only the text tells. Nothing but the hint depends on it.
func flagsToCure(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, " of balancer "):
		return "--balancer and --pool"
	case strings.Contains(text, "compute provider"):
		return "--provider"
	}
	return ""
}

// checkElsewhere checks the documents of a namespace that does not exist, as far as the namespace default can stand in.
func (p *project) checkElsewhere(ctx context.Context, a *applier) (failures []error) {
	for _, s := range a.steps {
		if s.document.Kind.InGroup {
			if err := checkLocally(s.document); err != nil {
				failures = append(failures, atDocument(s.document, err))
			}
			continue
		}
		spec := a.request(s)
		p.withoutFutureParts(spec)
		if g, ok := spec.(*pb.Group); ok {
			g.Configuration = nil
			g.ServiceNames = nil
			g.SharedVolumes = nil
		}
		name := resource.NamespaceName(autoscaling.DefaultNamespace) + "/" + s.kind.Collection + "/x" + uuid.NewString()
		_, err := s.kind.Create(ctx, dryRun{p.conn}, name, spec)
		isOfDefault := status.Code(err) == codes.PermissionDenied || status.Code(err) == codes.ResourceExhausted
		if err != nil && !isOfDefault {
			failures = append(failures, atDocument(s.document, err))
		}
	}
	return failures
}

// createNamespace creates the project's namespace, and reports whether this call has done so.
func (p *project) createNamespace(ctx context.Context) (created bool, err error) {
	if p.hasNamespace {
		return false, nil
	}
	request := &pb.CreateNamespaceRequest{NamespaceId: p.model.Namespace, Namespace: &pb.Namespace{}}
	_, err = pb.NewNamespaceServiceClient(p.conn).CreateNamespace(ctx, request)
	switch code := status.Code(err); {
	case code == codes.PermissionDenied:
		return false, app.Exit{Code: app.ExitAuth, Err: fmt.Errorf("namespace %s does not exist, and you may not create it: "+
			"choose another with -n, or ask an administrator for asctl namespace create %[1]s", p.model.Namespace)}
	case err != nil && code != codes.AlreadyExists:
		return false, err
	}
	p.hasNamespace = !p.Flags.DryRun
	return err == nil, nil
}

// prepare plans and checks everything. It creates the namespace, which the checks need, and deletes it if they fail.
func (p *project) prepare(ctx context.Context) (*applier, error) {
	created, err := p.createNamespace(ctx)
	if err != nil {
		return nil, err
	}
	a, err := p.planAndCheck(ctx)
	if err == nil {
		if created {
			p.report(resource.Namespaces, p.namespace, "created")
		}
		return a, nil
	}
	if created && !p.Flags.DryRun {
		if _, failure := resource.Namespaces.Delete(ctx, p.conn, p.namespace, resource.Deletion{}); failure != nil {
			p.Note("warning: the new namespace %s stays: %v", p.model.Namespace, failure)
		}
	}
	p.Note("nothing was applied")
	return nil, err
}

func (p *project) planAndCheck(ctx context.Context) (*applier, error) {
	if err := p.decideData(ctx); err != nil {
		return nil, err
	}
	if err := p.nameSecrets(ctx); err != nil {
		return nil, err
	}
	for { // ends, since each repetition has less to create
		a, err := p.plan(ctx, p.call, p.model.Services...)
		if err != nil {
			return nil, err
		}
		failures := p.check(ctx, a)
		if len(failures) == 0 || !p.wasOvertaken(ctx, a) {
			return a, errors.Join(failures...)
		}
	}
}

// wasOvertaken reports whether another apply has created a resource since the plan found it missing.
func (p *project) wasOvertaken(ctx context.Context, a *applier) bool {
	return slices.ContainsFunc(a.steps, func(s *step) bool {
		if s.current != nil {
			return false
		}
		_, err := s.kind.Get(ctx, p.conn, s.name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		return err == nil
	})
}

// awaitDeletions is that of apply for the groups of the services.
func (p *project) awaitDeletions(ctx context.Context) error {
	a := applier{call: p.call, conn: p.conn}
	for _, s := range p.model.Services {
		if p.groups[s.ID].GetState() == pb.Group_DELETING {
			a.documents = append(a.documents, p.documentOf(resource.Groups, s))
		}
	}
	if len(a.documents) == 0 {
		return nil
	}
	if err := a.awaitDeletions(ctx); err != nil {
		return err
	}
	return p.read(ctx)
}

// documentOf returns a document that only names the group or the configuration of a service.
func (p *project) documentOf(k *resource.Kind, s *translate.Service) *manifest.Document {
	return &manifest.Document{
		File: s.At.File, Line: s.At.Line, Kind: manifestKind(k, ""), Namespace: p.model.Namespace, Name: s.ID,
	}
}
