package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func volumeVerbs() []verb {
	volume := []argument{{label: "VOLUME", read: readVolume, complete: completeValues(resource.Volumes, volumeID)}}
	return []verb{
		listVerb(resource.Volumes),
		{
			name: "move", short: "Stop a volume's groups, copy it to another host, and start them there",
			long: "The other volumes of these groups move with it. After a failure, the groups run on the old host again.\n" +
				"The old copy stays until you delete it.",
			examples: []string{"volume move shop_data --host h2 --wait"},
			method:   "MoveVolume", args: volume, check: needTargetHost,
			flags: []resource.Field{{Flag: "host", Path: "host", Usage: "the new host, as HOST or PROVIDER/HOST"}},
		},
		backUpVolumeVerb(volume), findBackupsVerb(), restoreVolumesVerb(), tryBackupVerb(volume),
		{
			name: "cancel-move", short: "End the move or restore of a volume, and start its groups with the old data",
			examples: []string{"volume cancel-move shop_data"},
			method:   "CancelVolumeMove", args: volume, show: showCancelledMove,
		},
		{
			name: "delete", short: "Delete a volume with its data on one host",
			long:     "This is refused while a container or the current version of a group mounts it.",
			examples: []string{"volume delete shop_data --host h1"},
			method:   "DeleteVolume", args: volume, run: deleteVolume,
			flags: []resource.Field{
				{Flag: "host", Path: "host", Usage: "the host, as HOST or PROVIDER/HOST (default: the one with the data)"},
			},
		},
	}
}

var volumeNamePattern = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}$`)

func checkVolumeName(name string) error {
	if !volumeNamePattern.MatchString(name) {
		return fmt.Errorf("%q is not the name of a volume: see `asctl volume list`", name)
	}
	return nil
}

func readVolume(c *call, words []string) error {
	resource.SetText(c.request, "name", c.Namespace()+"/volumes/"+words[0])
	return checkVolumeName(words[0])
}

func volumeID(m proto.Message) string { return m.(*pb.Volume).GetId() }

func needTargetHost(c *call) error {
	if c.request.(*pb.MoveVolumeRequest).GetHost() == "" {
		return errors.New("--host is required: `asctl host list` shows the hosts")
	}
	return nil
}

func showCancelledMove(_ context.Context, c *call, activity proto.Message) error {
	if c.Flags.FormatGiven {
		return c.Printer().One(activity, resource.Activities.Columns)
	}
	c.Done(resource.Volumes.Noun, resource.NameOf(c.request), "stays on its host")
	return nil
}

// deleteVolume asks about the copy that a dry run finds, and then deletes that very one.
func deleteVolume(ctx context.Context, c *call) error {
	request := c.request.(*pb.DeleteVolumeRequest)
	if !c.Flags.Yes && !c.Flags.DryRun {
		trial := &pb.DeleteVolumeRequest{Name: request.Name, Host: request.Host, ValidateOnly: true}
		response, err := c.Call(ctx, "DeleteVolume", trial)
		if err != nil {
			return err
		}
		found := response.(*pb.Volume)
		request.Host = found.Provider + "/" + found.Host
		if err := c.Confirm(ctx, volumeQuestion(found)); err != nil {
			return err
		}
	}
	deleted, err := c.Call(ctx, "DeleteVolume", request)
	switch {
	case err != nil:
		return err
	case c.Flags.FormatGiven:
		return c.Printer().One(deleted, resource.Volumes.Columns)
	}
	c.Done(resource.Volumes.Noun, request.Name, "deleted on host "+deleted.(*pb.Volume).Host)
	return nil
}

func volumeQuestion(v *pb.Volume) string {
	what := "volume " + v.Id + " and its data"
	if v.Mark != pb.Volume_MARK_UNSPECIFIED {
		what = "the " + strings.ToLower(v.Mark.String()) + " copy of volume " + v.Id
	}
	return fmt.Sprintf("Delete %s on host %s (size %s)?", what, v.Host, resource.VolumeSize(v))
}
