package setup

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// describeStops names the services that backups interrupt, which may have been deployed before there was a repository.
func (u *up) describeStops(ctx context.Context) {
	if u.repository.result == nil {
		return
	}
	switch groups, err := u.stoppedGroups(ctx); {
	case err != nil:
		u.Print("warning: cannot tell which services are stopped for their backups: %v; see asctl volume list", err)
	case len(groups) > 0:
		u.Print("Stopped  for a moment at each backup, by default each night: %s; backup.method of a group changes that",
			strings.Join(groups, ", "))
	}
}

func (u *up) stoppedGroups(ctx context.Context) (groups []string, _ error) {
	request := &pb.ListVolumesRequest{Parent: "namespaces/-", PageSize: 1000, SkipSizes: true}
	for { // ends with the last page
		page, err := pb.NewVolumeServiceClient(u.conn).ListVolumes(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, v := range page.Volumes {
			writer := first(v.Users, func(user *pb.Volume_User) bool { return user.Writable && user.Running && user.Group != "" })
			if writer != nil && v.BackupMethod == string(autoscaling.BackupStop) {
				groups = append(groups, shortGroup(writer.Group))
			}
		}
		if page.NextPageToken == "" {
			slices.Sort(groups)
			return slices.Compact(groups), nil
		}
		request.PageToken = page.NextPageToken
	}
}
