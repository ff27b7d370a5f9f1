package driver

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ignoresPreset reports whether the user's other commands work in another namespace, and no flag has chosen this one.
func (p *project) ignoresPreset() bool {
	return p.Flags.NamespacePreset() != "" && !p.request.HasProjectName && p.Flags.Namespace != p.model.Namespace
}

// warnOfPreset says that the namespace follows from the project's name, unlike for all other commands.
func (p *project) warnOfPreset() {
	if p.ignoresPreset() {
		p.Note("warning: %s names namespace %s, which Compose files do not follow: add -n %[2]s to work there, or -p %s to stay in %s",
			p.Flags.NamespacePreset(), p.Flags.Namespace, p.model.Name, p.model.Namespace)
	}
}

// checkWhichCopy refuses a deletion that may be meant for a copy of the project in the preset namespace. It only warns
// of a service with the same name, which may be that of another project.
func (p *project) checkWhichCopy(ctx context.Context) error {
	if !p.ignoresPreset() {
		return nil
	}
	groups, groupsErr := changeset.ListByID[*pb.Group](ctx, p.conn, resource.Groups, p.Namespace())
	configurations, err := changeset.ListByID[*pb.Configuration](ctx, p.conn, resource.Configurations, p.Namespace())
	if err := changeset.UnlessWithheld(cmp.Or(groupsErr, err)); err != nil && status.Code(err) != codes.NotFound {
		return err
	}
	preset := &apply.Cluster{Groups: groups, Configurations: configurations}
	var namesakes []string
	for _, s := range p.model.Services {
		name := groups[s.ID].GetLabels()[translate.ProjectLabel]
		if name == "" {
			continue
		}
		if !p.owner().IsCopy(&p.cluster, preset, s.ID) {
			namesakes = append(namesakes, s.Name)
			continue
		}
		flags := "-n " + p.Flags.Namespace
		if name != p.Flags.Namespace {
			flags += " -p " + name
		}
		return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
			"nothing was deleted: namespace %s has service %s too; add -p %s to delete the one in namespace %s, "+
				"or %s if that is a copy and not another project",
			p.Flags.Namespace, s.Name, p.model.Name, p.model.Namespace, flags)}
	}
	if len(namesakes) > 0 {
		p.Note("warning: namespace %s has services with the same names (%s); this command deletes those of namespace %s",
			p.Flags.Namespace, strings.Join(namesakes, ", "), p.model.Namespace)
	}
	return nil
}
