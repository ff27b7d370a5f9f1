package command

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// maxOverviews bounds the requests of a list, because the API gives images and traffic only group by group.
const maxOverviews = 25

const groupListHelp = `IMAGE is the image that the group launches. During a refresh it has the image that leaves and the
one that comes, such as shop:1.4->1.5. HOSTNAMES has the group's first host name, and the number of the others.
REQ/S, ERR/S (status 5xx) and P99 (latency) are averages of the last minute at the group's balancers. Each of these
columns appears if it applies to a listed group and fits the terminal; -o wide shows them all, and --watch none.

Images and traffic are read for the first 25 groups, and traffic is not read with --stale. "?" marks a value that was
not read. To see other groups, select them with --filter or --selector, or scroll in asctl top.`

const instanceListHelp = `CONFIG is the version that the instance was launched from, and IMAGE is that version's image.
HOST and IMAGE appear if they apply to a listed instance and fit the terminal; -o wide shows both. --watch shows no
image. "?" marks an image that could not be read. If an image fits only without its registry and path, they are omitted.

BUSY is the last answer to the group's busy check, and ASKED is its age. Instances are asked only when one is to leave,
or by --check-busy. A FINISHING instance runs only to end its task, for at most KILL-IN.`

// readImages reads the images of the groups and instances among the items. Output is of use without them, so it returns
// no error, but a note that says what is missing.
func (c *call) readImages(ctx context.Context, items []proto.Message) (images resource.Images, notes []string) {
	conn, err := c.Connect()
	if err == nil {
		images, err = resource.ReadImages(ctx, conn, items, c.consistency())
	}
	if err != nil {
		notes = append(notes, "some images could not be read: "+err.Error())
	}
	return images, notes
}

// overviewColumns reads the images and the traffic of groups. The list is of use without them, so it returns no error,
// but notes that say what is missing.
func (c *call) overviewColumns(
	ctx context.Context, conn *client.Cluster, items []proto.Message,
) (columns []output.Column, notes []string) {
	var groups []*pb.Group
	for _, m := range items[:min(len(items), maxOverviews)] {
		groups = append(groups, m.(*pb.Group))
	}
	overviews, err := resource.ReadOverviews(ctx, conn, groups, c.consistency(), c.Now())
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		notes = append(notes, "some images or traffic could not be read: "+first)
	}
	if len(items) > len(groups) {
		notes = append(notes, fmt.Sprintf("images and traffic are read for the first %d groups; "+
			"--filter or --selector selects others", maxOverviews))
	}
	return overviews.Columns(), notes
}
