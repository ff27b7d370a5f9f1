package command

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func updateVerb(k *resource.Kind) verb {
	u := update{kind: k}
	v := verb{
		name: "update", short: "Update fields of " + k.Singular(),
		long: "Fields without a flag keep their values. A list is replaced as a whole. Of labels and other maps, KEY=VALUE sets an\n" +
			"entry and KEY- removes it; with --clear, the others are removed, too.",
		examples: []string{
			k.Noun + " update " + k.Example.Name + " " + k.Example.Update,
			k.Noun + " update " + k.Example.Name + " --label tier=front --label old-",
		},
		args: []argument{nameTo(k, &u.name)}, request: k.Message, flags: updatable(k.Fields),
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.StringSliceVar(&u.cleared, "clear", nil,
				"`flag` whose field returns to its default, such as zone; may be repeated")
			flags.StringVar(&u.etag, "etag", "", "refuse the change unless this is the resource's current `etag`")
		},
		check: u.check,
		run: func(ctx context.Context, c *call) error {
			refreshes, err := changeset.NewRollout(ctx, c.App, u.mayRefresh()...)
			if err != nil {
				return err
			}
			run := u.run
			if k == resource.NotificationTargets {
				run = u.runOnTarget
			}
			m, what, err := run(ctx, c)
			if err != nil {
				return err
			}
			c.NoteGivenSize(ctx, u.name, c.request)
			if !c.Flags.Wait {
				return errors.Join(c.ShowChanged(ctx, k, m, what), refreshes.Finish(ctx))
			}
			if err := refreshes.Finish(ctx); err != nil {
				return err
			}
			if k == resource.Configurations {
				if err := refreshes.AwaitGroups(ctx, nil); err != nil {
					return err
				}
			}
			return c.ShowChanged(ctx, k, m, what)
		},
	}
	if k == resource.Configurations {
		v.args = append(v.args, commandAfterDashes())
	}
	if k == resource.MetricSources {
		v.check = func(c *call) error { return errors.Join(checkOneSourceType(c), u.check(c)) }
	}
	return v
}

func updatable(fields []resource.Field) []resource.Field {
	var found []resource.Field
	for _, field := range fields {
		if !field.CreateOnly {
			field.Merged = true
			found = append(found, field)
		}
	}
	return found
}

// update is one use of the verb.
type update struct {
	kind       *resource.Kind
	name, etag string
	cleared    []string // flags
	paths      []string
	// merged are the maps whose other entries stay.
	merged []*resource.Value
}

func (u *update) check(c *call) error {
	u.paths = manifest.WithOtherBusyForms(c.paths())
	if r, ok := c.request.(*pb.Configuration); ok && len(r.Command) > 0 && !slices.Contains(u.paths, "command") {
		u.paths = append(u.paths, "command") // after --
	}
	var replaced []string
	for _, flag := range u.cleared {
		path, err := c.pathOf(flag)
		if err != nil {
			return err
		}
		replaced = append(replaced, path)
		if !slices.Contains(u.paths, path) {
			u.paths = append(u.paths, path)
		}
	}
	if u.kind == resource.Hooks && slices.Contains(replaced, "job") && !slices.Contains(u.paths, "job_group") {
		u.paths = append(u.paths, "job_group")
	}
	if len(u.paths) == 0 {
		return errors.New("nothing to change: add a flag for at least one field")
	}
	for _, value := range c.values {
		if value.Given() && value.IsMap() && !slices.Contains(replaced, value.Field.Path) {
			u.merged = append(u.merged, value)
		}
	}
	resource.SetText(c.request, "name", u.name)
	resource.SetText(c.request, "etag", u.etag)
	return nil
}

// mayRefresh returns the resource's name if the update can start a refresh.
func (u *update) mayRefresh() []string {
	if u.kind == resource.Configurations || slices.Contains(u.paths, "configuration") || slices.Contains(u.paths, "rollout.on_change") {
		return []string{u.name}
	}
	return nil
}

// mergeAttempts is how often a map is changed anew because another caller changed the resource meanwhile.
const mergeAttempts = 5

// run updates the resource and returns it with a word for what was done. If maps are merged, the etag makes sure that no
// concurrent change is lost.
func (u *update) run(ctx context.Context, c *call) (m proto.Message, what string, err error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, "", err
	}
	if u.kind == resource.Rules {
		if err := u.chooseRuleKind(ctx, c); err != nil {
			return nil, "", err
		}
	}
	c.noteReferences(c.request)
	for attempt := 1; ; attempt++ {
		wanted := c.request
		if len(u.merged) > 0 {
			current, err := u.kind.Get(ctx, conn, u.name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
			if err != nil {
				return nil, "", err
			}
			changed := false
			if wanted, changed, err = u.merge(c.request, current); err != nil {
				return nil, "", err
			}
			if !changed {
				return current, "unchanged", nil
			}
		}
		m, err := u.kind.Update(ctx, conn, wanted, u.paths)
		if len(u.merged) == 0 || u.etag != "" || client.Reason(err) != "ETAG_MISMATCH" || attempt == mergeAttempts {
			return m, "updated", err
		}
	}
}

// merge returns the request with the maps of the current resource, changed as the command line says. It reports whether
// the request changes anything: a command that is repeated with its request id does not, and the server would refuse its
// request, which has another etag than the first one.
func (u *update) merge(request, current proto.Message) (wanted proto.Message, changed bool, err error) {
	wanted = proto.Clone(request)
	for _, value := range u.merged {
		if err := value.Merge(wanted, current); err != nil {
			return nil, false, err
		}
	}
	if u.etag == "" {
		resource.SetText(wanted, "etag", resource.Etag(current))
	}
	d := manifest.Document{
		Namespace: resource.NamespaceIn(u.name), Group: resource.GroupIn(u.name), Spec: wanted, Paths: u.paths, ApplyDesired: true,
	}
	return wanted, len(d.Changes(current)) > 0, nil
}
