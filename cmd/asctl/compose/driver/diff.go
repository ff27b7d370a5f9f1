package driver

import (
	"context"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
)

// Diff is diff for Compose files.
func Diff(ctx context.Context, c *app.App, in *Files, flags *Flags) error {
	p, err := openProject(ctx, c, in, flags, false)
	if err != nil {
		return err
	}
	switch err := p.nameSecrets(ctx); {
	case status.Code(err) == codes.PermissionDenied:
		c.Note("note: the values of secrets are not compared: that needs the role editor in the whole namespace")
	case err != nil:
		return err
	}
	p.maskLikeServer()
	if err := p.makePlan(ctx, false); err != nil {
		return err
	}
	a, err := p.compare(ctx, c, p.plan.Turns...)
	if err != nil {
		return err
	}
	p.warnOfForgottenFiles(a)
	texts, err := changeset.DiffTexts(p.maskedSteps(ctx, a.Steps))
	if err != nil {
		return err
	}
	return changeset.ShowDiff(c, append(texts, p.otherDifferences()...), p.check(ctx, a))
}

// maskLikeServer keeps the credentials that the server hides from a viewer from showing as differences.
func (p *project) maskLikeServer() {
	for _, s := range p.model.Services {
		stored := []proto.Message{p.cluster.Configurations[s.ID], p.cluster.Groups[s.ID]}
		for _, hook := range s.Hooks {
			stored = append(stored, p.cluster.Hook(s.ID, hook.ID))
		}
		s.MaskLike(stored...)
	}
}

// operationDifferences has the words for the operations that no document shows.
var operationDifferences = map[apply.Action]string{apply.Reroute: "takes over or gives up host names", apply.Delete: "is deleted"}

// otherDifferences returns what apply would do although the manifests agree.
func (p *project) otherDifferences() (texts []string) {
	for _, service := range p.model.Services {
		for _, s := range p.unsetSecrets(service) {
			if p.cluster.Secrets[s.ID].Exists {
				texts = append(texts, fmt.Sprintf("--- server Secret %s has another value or master key\n+++ is set again\n",
					p.cluster.SecretID(s)))
			}
		}
		if g := p.cluster.Groups[service.ID]; app.IsHeldBack(g) {
			const format = "--- server Group %s launches %s, and its last deploy is %s\n+++ is deployed again\n"
			launched := resource.VersionName(g.LaunchConfiguration)
			texts = append(texts, fmt.Sprintf(format, service.ID, launched, g.Refresh.GetState()))
		}
	}
	for _, o := range p.plan.Operations {
		if what := operationDifferences[o.Action]; what != "" {
			texts = append(texts, fmt.Sprintf("--- server Group %s\n+++ %s\n", o.Service, what))
		}
	}
	for _, id := range p.plan.PrunedSources {
		texts = append(texts, fmt.Sprintf("--- server MetricSource %s\n+++ is deleted\n", id))
	}
	return append(texts, changeset.RestoreDifferences(p.plan.Backup)...)
}
