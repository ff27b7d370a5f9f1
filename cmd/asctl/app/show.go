package app

import (
	"context"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Printer returns a printer for the output format.
func (a *App) Printer() output.Printer {
	return output.Printer{
		Out: a.Out, Format: a.Flags.Format, Now: a.Now(), NameOf: resource.IDWithoutName, Style: a.Style(), Query: a.Flags.Query,
	}
}

// Style returns how tables on standard output are written.
func (a *App) Style() output.Style {
	style := output.Style{NoHeader: a.Flags.NoHeaders, Color: a.InColor(a.OutTerminal)}
	if a.OutTerminal {
		style.Width = a.Width()
	}
	return style
}

// AsDocument reports whether the output format is JSON or YAML.
func (a *App) AsDocument() bool {
	return a.Flags.Format == output.JSON || a.Flags.Format == output.YAML
}

// Done writes a line that says what was done to a resource: group/web paused.
func (a *App) Done(noun, name, what string) {
	isWrite := what == "created" || what == "updated" || what == "unchanged" || what == "set"
	if isWrite && a.OmitsWrites {
		return
	}
	if a.Flags.DryRun {
		what += " (dry run)"
		a.dryRunShown = true
	}
	fmt.Fprintf(a.Out, "%s/%s %s\n", noun, resource.ShortName(name), what)
}

// ShowAll prints resources that were read one by one.
func (a *App) ShowAll(k *resource.Kind, items []proto.Message) error {
	if err := a.Printer().Several(items, k.Columns); err != nil {
		return err
	}
	if i, ok := items[0].(*pb.Instance); ok && a.Flags.Format == output.Wide && len(items) == 1 {
		return a.showTimeline(i)
	}
	return nil
}

func (a *App) showTimeline(i *pb.Instance) error {
	if _, err := io.WriteString(a.Out, "\n"); err != nil {
		return err
	}
	title := []string{"TIME", "AFTER", "STATE", "MESSAGE"}
	return output.WriteTable(a.Out, append([][]string{title}, resource.Timeline(i)...), output.Style{NoHeader: a.Flags.NoHeaders})
}

// ShowChanged shows a resource that was changed: in the output format if the command line has one, else as a line that
// says what was done. With --wait it first waits for the activity that the change started.
func (a *App) ShowChanged(ctx context.Context, k *resource.Kind, m proto.Message, what string) error {
	if g, ok := m.(*pb.Group); ok && a.Flags.Wait && !a.Flags.DryRun {
		settled, err := a.WaitForGroup(ctx, g, Goal{Size: g.GetDesiredCapacity()})
		if err != nil {
			return err
		}
		m = settled
	}
	if a.Flags.FormatGiven {
		return a.Printer().One(m, k.Columns)
	}
	a.Done(k.Noun, resource.NameOf(m), what)
	return nil
}

// ShowStarted shows an activity that was started. With --wait it first waits for its end, and returns an error if the
// activity did not succeed or the capacity that it asked for does not serve.
func (a *App) ShowStarted(ctx context.Context, activity *pb.Activity) error {
	return a.showActivity(ctx, activity, a.waitForCapacity)
}

// ShowFollowed is ShowStarted for an activity that may have ended long ago: the group's present state does not count.
func (a *App) ShowFollowed(ctx context.Context, activity *pb.Activity) error {
	return a.showActivity(ctx, activity, func(_ context.Context, ended *pb.Activity) error { return launchedNothing(ended) })
}

// showActivity shows an activity. With --wait, confirm has the last word on one that has succeeded.
func (a *App) showActivity(ctx context.Context, activity *pb.Activity, confirm func(context.Context, *pb.Activity) error) error {
	if isUnchanged(activity) && !a.Flags.FormatGiven {
		a.Done(resource.Groups.Noun, activity.Group, fmt.Sprintf("unchanged: desired capacity is %d already", activity.GetToCapacity()))
		if a.Flags.Wait && !a.Flags.DryRun {
			return confirm(ctx, activity)
		}
		return nil
	}
	if a.Flags.DryRun {
		return a.showPlanned(activity)
	}
	var failure error
	if a.Flags.Wait {
		ended, err := a.WaitForActivity(ctx, activity)
		if ended == nil {
			return err
		}
		if activity, failure = ended, err; err == nil {
			failure = confirm(ctx, ended)
		}
	}
	if err := a.Printer().One(activity, resource.Activities.Columns); err != nil {
		return err
	}
	if !a.Flags.FormatGiven {
		for n, note := range activity.Notes {
			wasShown := a.Flags.Wait && warningIn(activity, n) != ""
			if !wasShown {
				a.Note("note: %s", note)
			}
		}
	}
	return failure
}

// isUnchanged reports whether there was nothing to do. The servers do not keep such an activity.
func isUnchanged(a *pb.Activity) bool {
	isAboutCapacity := a.Kind != pb.Activity_DELETE_GROUP && a.Kind != pb.Activity_MOVE_VOLUME
	return a.Status == pb.Activity_SUCCESSFUL && isAboutCapacity && a.GetCount() == 0 &&
		a.ToCapacity != nil && a.GetFromCapacity() == a.GetToCapacity()
}

// showPlanned shows the activity that a dry run would have started. It has no name, and its instances do not exist.
func (a *App) showPlanned(activity *pb.Activity) error {
	switch {
	case a.AsDocument():
		planned := proto.Clone(activity).(*pb.Activity)
		planned.Name, planned.Uid, planned.Ari, planned.Instances = "", "", "", nil
		return a.Printer().One(planned, nil)
	case a.Flags.Format == output.Name:
		return nil
	}
	what := "would start " + activity.Kind.String()
	if activity.Kind == pb.Activity_MOVE_VOLUME {
		what += ": " + activity.Cause
	} else if change := resource.CapacityChange(activity); change != "" {
		what += ", desired capacity " + change
	}
	a.Done(resource.Groups.Noun, activity.Group, what)
	return nil
}

// NoteDryRun notes that nothing was changed, unless the output says so.
func (a *App) NoteDryRun() {
	if a.Flags.DryRun && !a.dryRunShown {
		a.Note("(dry run: nothing was changed)")
	}
}

// ShowSecret shows the signing secret of a notification target if the server generated it: the API returns it only
// once. given is the secret that the request had.
func (a *App) ShowSecret(m proto.Message, given string) {
	if secret := SecretIn(m); secret != "" && given == "" && !a.Flags.FormatGiven && !a.Flags.DryRun {
		fmt.Fprintln(a.Out, secret)
		a.Note("keep this secret: it is not shown again")
	}
}

// SecretIn returns the signing secret of a notification target, or "" for other resources.
func SecretIn(m proto.Message) string {
	t, _ := m.(*pb.NotificationTarget)
	return t.GetWebhook().GetSecret()
}

// Report says what was done to a resource that is not among the results of an output format.
func (a *App) Report(k *resource.Kind, name, what string) {
	if a.Flags.FormatGiven {
		a.Note("%s/%s %s", k.Noun, resource.ShortName(name), what)
		return
	}
	a.Done(k.Noun, name, what)
}
