package command

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func backUpVolumeVerb(volume []argument) verb {
	return verb{
		name: "backup", short: "Save a volume in the backup repository now",
		long: "It follows the backup's job, and fails if that does. Ctrl-C and --timeout end only the waiting.\n" +
			"With the method stop, the volume's group is down for a moment. asctl volume list shows the methods.\n" +
			"The kept volumes that lie in it are saved with it, and with stop also the group's others.",
		examples: []string{"volume backup shop_data", "volume backup shop_data --accept"},
		method:   "BackUpVolume", args: volume, show: showBackupJob,
		flags: []resource.Field{
			{Flag: "accept", Path: "accept", Usage: "accept its size, however small, so that old backups are removed again"},
		},
		setup: func(c *call) { c.command.Flags().BoolP("detach", "d", false, "print the job's name, and do not wait") },
	}
}

func showBackupJob(ctx context.Context, c *call, m proto.Message) error {
	if detach, _ := c.command.Flags().GetBool("detach"); detach || c.Flags.DryRun {
		return c.ShowChanged(ctx, resource.Jobs, m, "created")
	}
	j, err := c.WaitForBackup(ctx, m.(*pb.Job))
	if err == nil && c.Flags.FormatGiven {
		err = c.Printer().One(j, resource.Jobs.Columns)
	}
	switch {
	case err != nil:
		return err
	case j.State != pb.Job_SUCCEEDED:
		return fmt.Errorf("the backup ended %s: %s\n  its log: %s", j.State, j.Reason, resource.CommandOn(j.Name, "job logs"))
	case !c.Flags.FormatGiven:
		c.Done(resource.Volumes.Noun, resource.NameOf(c.request), "backed up")
	}
	return nil
}

func findBackupsVerb() verb {
	return verb{
		name: "backups", short: "List the backups of a volume, or of the namespace",
		long: "It reads the repository, so it also shows volumes that no host has, and the backups of other clusters.\n" +
			"TIME is a value for volume restore --at. A live copy was read while the volume was in use.",
		examples: []string{"volume backups", "volume backups shop_data -o wide"},
		method:   "FindBackups", args: []argument{optionalVolume()}, show: showBackups,
		check: func(c *call) error {
			resource.SetText(c.request, "parent", c.Namespace())
			return nil
		},
	}
}

// optionalVolume is the argument for the field volume of a request.
func optionalVolume() argument {
	read := func(c *call, words []string) error {
		resource.SetText(c.request, "volume", words[0])
		return checkVolumeName(words[0])
	}
	return argument{label: "VOLUME", optional: true, read: read, complete: completeValues(resource.Volumes, volumeID)}
}

func showBackups(_ context.Context, c *call, response proto.Message) error {
	backups := response.(*pb.FindBackupsResponse).Backups
	if len(backups) == 0 && !c.Flags.FormatGiven {
		c.Note("no backups found in namespace %s", c.Flags.Namespace)
		return nil
	}
	var items []proto.Message
	for _, b := range backups {
		items = append(items, b)
	}
	return c.Printer().List(response, items, resource.BackupColumns(backups))
}

// noteLeftBackups says what has become of the backups of a deleted namespace, if that can be read.
func noteLeftBackups(ctx context.Context, c *call, conn grpc.ClientConnInterface, namespace string) {
	status, _ := pb.NewBackupServiceClient(conn).GetBackupStatus(ctx, &pb.GetBackupStatusRequest{Parent: namespace})
	switch id := resource.NamespaceIn(namespace); {
	case len(status.GetNewest()) == 0:
	case status.Newest[0].Former:
		c.Note("the backups of namespace %s stay; only admin@* can list or restore them now, and they hold back no launch", id)
	default:
		c.Note("warning: the backups of namespace %s stay, and the next namespace of that name gets them", id)
	}
}
