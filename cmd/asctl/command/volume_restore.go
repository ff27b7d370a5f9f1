package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func restoreVolumesVerb() verb {
	return verb{
		name: "restore", short: "Stop a volume's groups, fill it from a backup, and start them again",
		long: "It asks first. The data that it replaces stays until you delete it, and is used again after a failure.\n" +
			"asctl volume cancel-move ends a restore. A dead host first needs asctl host lost --fenced.\n" +
			"--wait has no time limit for the restore, unless you give --timeout.",
		examples: []string{
			"volume restore shop_data --at 2026-01-31T03:00:00Z --wait", "volume restore --all --wait",
			"volume restore shop_data --to staging/staging_data", "volume restore shop_data shop_wal --wait",
		},
		method: "RestoreVolumes", args: []argument{restoredVolumes()}, check: checkVolumeRestore, run: restoreVolumes,
		flags: []resource.Field{
			{Flag: "all", Path: "all", Usage: "restore each volume that a group of the namespace needs and no host has"},
			{Flag: "at", Path: "time", Usage: "take the newest backup that is not later than this (default: the newest)"},
			{Flag: "host", Path: "host", Usage: "the host, as HOST or PROVIDER/HOST (default: that of the groups' volumes)"},
			{Flag: "to", Path: "to", Usage: "fill this `NAMESPACE/VOLUME` instead, such as that of a staging copy"},
			{Flag: "from-cluster", Path: "from_cluster", Usage: "take only backups of the cluster with this `id`"},
			{Flag: "keep-going", Path: "keep_going", Usage: "load what can be loaded of a dump, wait, and print each error"},
			{
				Flag: "run-command", Path: "run_command",
				Usage: "`which` command reads a dump that the group no longer writes in that way; the refusal names the choices",
			},
		},
	}
}

func restoredVolumes() argument {
	volumes := optionalVolume()
	volumes.many = true
	volumes.read = func(c *call, words []string) (err error) {
		request := c.request.(*pb.RestoreVolumesRequest)
		request.Volume = words[0]
		request.MoreVolumes = words[1:]
		for _, word := range words {
			err = errors.Join(err, checkVolumeName(word))
		}
		return err
	}
	return volumes
}

func checkVolumeRestore(c *call) error {
	r := c.request.(*pb.RestoreVolumesRequest)
	r.Parent = c.Namespace()
	namespace, volume, _ := strings.Cut(r.To, "/")
	switch {
	case r.All == (r.Volume != ""):
		return errors.New("expected either VOLUME or --all: `asctl volume backups` shows what can be restored")
	case !c.command.Flags().Changed("to"): // an empty value must not select the original
		return nil
	case r.All:
		return errors.New("--to takes one volume, so it is not possible with --all")
	case len(r.MoreVolumes) > 0:
		return errors.New("--to takes one volume")
	case namespace == "" || !volumeNamePattern.MatchString(volume):
		return fmt.Errorf("--to: expected NAMESPACE/VOLUME, got %q", r.To)
	}
	return nil
}

func restoreVolumes(ctx context.Context, c *call) error {
	request := c.request.(*pb.RestoreVolumesRequest)
	asks := !c.Flags.Yes && !c.Flags.DryRun
	if asks {
		if err := confirmVolumeRestore(ctx, c, request); err != nil {
			return err
		}
	}
	m, err := c.Call(ctx, "RestoreVolumes", request)
	if err != nil {
		return err
	}
	response := m.(*pb.RestoreVolumesResponse)
	if !asks {
		c.NoteRestores(response)
	}
	if len(response.Restores)+len(response.Activities) == 0 {
		c.Note("nothing to restore: no group of namespace %s lacks a volume that has a backup", c.Flags.Namespace)
	}
	var failure error
	if c.Flags.DryRun {
		response.Activities = nil
	} else if c.Flags.Wait || request.KeepGoing {
		failure = c.AwaitRestores(ctx, response)
	}
	if request.KeepGoing {
		showNotes(c, response)
	}
	if c.Flags.Wait && failure == nil {
		failure = awaitRestoredGroups(ctx, c, response)
	}
	return errors.Join(showRestores(c, response), failure)
}

// confirmVolumeRestore asks about what a dry run finds. It limits the request to those backups, since a newer one may
// end while the person reads.
func confirmVolumeRestore(ctx context.Context, c *call, request *pb.RestoreVolumesRequest) error {
	trial := proto.CloneOf(request)
	trial.ValidateOnly = true
	m, err := c.Call(ctx, "RestoreVolumes", trial)
	if err != nil {
		return err
	}
	found := m.(*pb.RestoreVolumesResponse)
	if len(found.Restores) == 0 {
		return nil
	}
	c.NoteRestores(found)
	var names []string
	request.Time = nil
	for _, r := range found.Restores {
		names = append(names, r.Volume)
		if r.Backup.GetTime().AsTime().After(request.Time.AsTime()) {
			request.Time = r.Backup.Time
		}
	}
	return c.Confirm(ctx, fmt.Sprintf("Stop the groups that use %s, and restore the data?", strings.Join(names, ", ")))
}

// showNotes prints what was not loaded, and where the old data is.
func showNotes(c *call, response *pb.RestoreVolumesResponse) {
	for _, activity := range response.Activities {
		for _, note := range activity.Notes {
			c.Note("%s", note)
		}
	}
}

func awaitRestoredGroups(ctx context.Context, c *call, response *pb.RestoreVolumesResponse) error {
	for _, activity := range response.Activities {
		if err := c.WaitForGroups(ctx, append([]string{activity.Group}, activity.OtherGroups...)); err != nil {
			return fmt.Errorf("the data is restored, but %w", err)
		}
	}
	return nil
}

func showRestores(c *call, response *pb.RestoreVolumesResponse) error {
	if len(response.Activities) == 0 && !c.AsDocument() {
		return nil
	}
	var activities []proto.Message
	for _, activity := range response.Activities {
		activities = append(activities, activity)
	}
	return c.Printer().List(response, activities, resource.Activities.Columns)
}
