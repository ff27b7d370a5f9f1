package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// project is a Compose project beside what the cluster has of it.
type project struct {
	*call
	conn  grpc.ClientConnInterface
	model *translate.Project
	// namespace is the full name. hasNamespace reports whether it exists.
	namespace    string
	hasNamespace bool
	// groups and configurations are all of the namespace, by id, as they were before the command changed anything.
	groups         map[string]*pb.Group
	configurations map[string]*pb.Configuration
	// secrets are by the ids that the translation has given them.
	secrets map[string]projectSecret
	// data is by the ids of the services.
	data map[string]*serviceData
}

// composeInput returns the files if they are Compose files, and nil if they are manifests.
func composeInput(c *call, files []string, flags *composeFlags) (*composeFiles, error) {
	in, err := readCompose(c, files)
	if err != nil || in != nil {
		return in, err
	}
	if flag := flags.given(c); flag != "" {
		return nil, app.Usagef("--%s is only for Compose files, which have the key services", strings.TrimLeft(flag, "-"))
	}
	return nil, nil
}

// newProject connects, and reads what the project's namespace has.
func newProject(ctx context.Context, c *call, model *translate.Project) (*project, error) {
	c.Converges = true
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	p := &project{call: c, conn: conn, model: model, namespace: resource.NamespaceName(model.Namespace)}
	return p, p.read(ctx)
}

// openProject translates the files for the cluster, and prints the warnings.
func openProject(ctx context.Context, c *call, in *composeFiles, typed *composeFlags) (*project, error) {
	flags := typed.withoutRemovals()
	model, err := in.translate(ctx, c, flags, translate.Options{})
	if err != nil {
		return nil, err
	}
	p, err := newProject(ctx, c, model)
	if err != nil {
		return nil, err
	}
	var found translate.Options
	found.Provider, err = p.findProvider(ctx)
	if err != nil {
		return nil, err
	}
	found.Balancer, found.Pool = p.findPool(ctx)
	if found.Provider != "" || found.Pool != "" {
		p.model, err = in.translate(ctx, c, flags, found)
		if err != nil {
			return nil, err
		}
	}
	for _, warning := range p.model.Warnings {
		c.Note("warning: %s", warning)
	}
	p.recordFlags(flags.options)
	files := in.baseNames()
	p.recordFiles(files)
	return p, cmp.Or(p.checkOwnership(), p.checkForgottenFlags(typed.options), p.checkForgottenFiles(files, typed.options))
}

func (p *project) read(ctx context.Context) error {
	_, err := resource.Namespaces.Get(ctx, p.conn, p.namespace, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	p.hasNamespace = err == nil
	if status.Code(err) == codes.NotFound {
		return nil
	}
	if err != nil {
		return fmt.Errorf("namespace %s of project %s: %w", p.model.Namespace, p.model.Name, err)
	}
	p.groups, err = listByID[*pb.Group](ctx, p.conn, resource.Groups, p.namespace)
	if err != nil {
		return err
	}
	p.configurations, err = listByID[*pb.Configuration](ctx, p.conn, resource.Configurations, p.namespace)
	return err
}

// listByID returns the resources of a kind in a namespace.
func listByID[M proto.Message](ctx context.Context, conn grpc.ClientConnInterface, k *resource.Kind, namespace string,
) (map[string]M, error) {
	_, items, err := k.List(ctx, conn, resource.Query{Parent: namespace}, 0)
	byID := map[string]M{}
	for _, m := range items {
		byID[output.Last(resource.NameOf(m))] = m.(M)
	}
	return byID, err
}

func (p *project) groupName(id string) string { return p.namespace + "/groups/" + id }

func (p *project) service(id string) *translate.Service {
	n := slices.IndexFunc(p.model.Services, func(s *translate.Service) bool { return s.ID == id })
	if n < 0 {
		return nil
	}
	return p.model.Services[n]
}

// owns reports whether labels are those of a resource of the project.
func (p *project) owns(labels map[string]string) bool {
	return labels[translate.ProjectLabel] == p.model.Name
}

// ownsConfiguration also counts the configuration of a group that was given the label by hand.
func (p *project) ownsConfiguration(id string) bool {
	g := p.groups[id]
	isAdopted := p.owns(g.GetLabels()) && output.Last(g.GetConfiguration().GetName()) == id
	return isAdopted || p.owns(p.configurations[id].GetLabels())
}

// checkOwnership refuses to change groups and configurations that have the ids of services, but another origin.
func (p *project) checkOwnership() error {
	var failures []error
	for _, s := range p.model.Services {
		g := p.groups[s.ID]
		c := p.configurations[s.ID]
		switch {
		case g != nil && !p.owns(g.Labels):
			failures = append(failures, p.refuseForeign(resource.Groups, g.Name, g.Labels))
		case c != nil && !p.ownsConfiguration(s.ID):
			failures = append(failures, p.refuseForeign(resource.Configurations, c.Name, c.Labels))
		}
	}
	return errors.Join(failures...)
}

func (p *project) refuseForeign(k *resource.Kind, name string, labels map[string]string) error {
	what := fmt.Sprintf("%s %s exists in namespace %s", k.Noun, resource.ShortName(name), p.model.Namespace)
	if other := labels[translate.ProjectLabel]; other != "" {
		return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
			"%s, and belongs to project %s, not to %s: choose that project with -p, or another namespace with -n",
			what, other, p.model.Name)}
	}
	label := "--label " + translate.ProjectLabel + "=" + p.model.Name
	return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
		"%s, and does not come from a Compose file: choose another namespace with -n, or let the project replace it: %s",
		what, resource.CommandOn(name, k.Noun+" update", label))}
}

// findProvider returns the provider that the project runs on, or else the only one with hosts. It returns "" if the
// flag or its default decides.
func (p *project) findProvider(ctx context.Context) (string, error) {
	if p.command.Flags().Changed("provider") || len(p.model.Services) == 0 {
		return "", nil
	}
	for _, id := range slices.Sorted(maps.Keys(p.configurations)) {
		if p.ownsConfiguration(id) {
			return p.configurations[id].Provider, nil
		}
	}
	_, hosts, _ := resource.Hosts.List(ctx, p.conn, resource.Query{}, 0) // not every caller may see them
	withHosts := map[string]bool{}
	for _, h := range hosts {
		withHosts[h.(*pb.Host).Provider] = true
	}
	names := slices.Sorted(maps.Keys(withHosts))
	switch {
	case len(names) == 0, withHosts[p.model.Services[0].Configuration.Provider]:
		return "", nil
	case len(names) == 1:
		return names[0], nil
	}
	return "", app.Usagef("the providers %s have hosts: name the one of type docker with --provider",
		strings.Join(names, ", "))
}

// findPool returns the pool that serves the project's host names, or else the only one that serves any. It returns ""
// if the flags or their defaults decide. The API does not list pools.
func (p *project) findPool(ctx context.Context) (balancer, pool string) {
	isPublic := func(s *translate.Service) bool { return len(hostnamesOf(s.Group)) > 0 }
	if !slices.ContainsFunc(p.model.Services, isPublic) {
		return "", ""
	}
	own := map[[2]string]bool{}
	all := map[[2]string]bool{}
	everywhere := resource.Query{Parent: resource.NamespaceName(resource.AllNamespaces)}
	_, groups, _ := resource.Groups.List(ctx, p.conn, everywhere, 0) // the default may do without them
	for _, m := range groups {
		g := m.(*pb.Group)
		for _, b := range g.Balancers {
			if len(b.Hostnames) == 0 {
				continue
			}
			all[[2]string{b.Provider, b.Pool}] = true
			if resource.NamespaceIn(g.Name) == p.model.Namespace && p.owns(g.Labels) {
				own[[2]string{b.Provider, b.Pool}] = true
			}
		}
	}
	for _, pools := range []map[[2]string]bool{own, all} {
		if only := slices.Collect(maps.Keys(pools)); len(only) == 1 {
			return only[0][0], only[0][1]
		}
	}
	return "", ""
}

// hostnamesOf returns the host names of a group, which may be nil.
func hostnamesOf(g *pb.Group) (names []string) {
	for _, b := range g.GetBalancers() {
		names = append(names, b.Hostnames...)
	}
	return names
}
