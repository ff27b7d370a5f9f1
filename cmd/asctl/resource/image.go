package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// maxVersionsRead bounds the requests for images, because the API gives them only version by version.
const maxVersionsRead = 200

// version identifies a version of a configuration. Its zero value stands for none.
type version struct {
	configuration string // the full name
	number        int32
}

// versionReference is a pb.VersionReference or a pb.ConfigurationVersion.
type versionReference interface {
	GetName() string
	GetVersion() int32
}

// versionIn resolves a reference in the namespace of the resource that has it.
func versionIn(owner string, r versionReference) version {
	if r.GetName() == "" {
		return version{}
	}
	return version{NamespaceName(NamespaceIn(owner)) + "/configurations/" + output.Last(r.GetName()), r.GetVersion()}
}

// refreshVersions returns the source and the target of a group's last refresh.
func refreshVersions(g *pb.Group) []version {
	return []version{versionIn(g.Name, g.Refresh.GetSource()), versionIn(g.Name, g.Refresh.GetTarget())}
}

// currentVersions returns the versions whose images ofGroup shows.
func currentVersions(g *pb.Group) []version {
	if RefreshRuns(g.Refresh) {
		return refreshVersions(g)
	}
	return []version{versionIn(g.Name, g.LaunchConfiguration)}
}

// Images has the images of versions of configurations. An image is "" if the version has none, and "?" if it was not
// read. The zero value knows no version.
type Images struct {
	byVersion map[version]string
}

// ReadImages reads the images that instances run, and that groups launch or have last refreshed between. After an
// error it still returns what it has read.
func ReadImages[M proto.Message](
	ctx context.Context, conn grpc.ClientConnInterface, items []M, c pb.Consistency,
) (Images, error) {
	var wanted []version
	for _, m := range items {
		switch m := any(m).(type) {
		case *pb.Instance:
			wanted = append(wanted, versionIn(m.Name, m.Configuration))
		case *pb.Group:
			wanted = append(wanted, versionIn(m.Name, m.LaunchConfiguration))
			wanted = append(wanted, refreshVersions(m)...)
		}
	}
	return readImages(ctx, conn, wanted, c)
}

// readImages makes one request for each version, however often it is wanted.
func readImages(
	ctx context.Context, conn grpc.ClientConnInterface, wanted []version, c pb.Consistency,
) (Images, error) {
	ctx, cancel := context.WithTimeout(ctx, overviewTimeout)
	defer cancel()
	all := Images{byVersion: map[version]string{}}
	var versions []version
	for _, v := range wanted {
		if _, listed := all.byVersion[v]; !listed && v != (version{}) {
			all.byVersion[v] = unread
			versions = append(versions, v)
		}
	}
	images := slices.Repeat([]string{unread}, min(len(versions), maxVersionsRead))
	err := readEach(ctx, len(images), func(ctx context.Context, i int) error {
		_, found, err := ConfigurationVersions.List(ctx, conn, Query{
			Parent: versions[i].configuration, Filter: fmt.Sprintf("version = %d", versions[i].number), Consistency: c,
		}, 1)
		if len(found) > 0 {
			images[i] = found[0].(*pb.Configuration).Image
		}
		return err
	})
	for i, image := range images {
		all.byVersion[versions[i]] = image
	}
	if err == nil && len(versions) > len(images) {
		err = fmt.Errorf("only %d of %d versions are read", len(images), len(versions))
	}
	return all, err
}

func (all Images) of(owner string, r versionReference) string {
	return all.byVersion[versionIn(owner, r)]
}

// OfInstance returns the image of an instance's version.
func (all Images) OfInstance(i *pb.Instance) string { return all.of(i.Name, i.Configuration) }

// Lacks reports whether an instance has a version that ReadImages was not asked for.
func (all Images) Lacks(i *pb.Instance) bool {
	_, asked := all.byVersion[versionIn(i.Name, i.Configuration)]
	return !asked && i.Configuration.GetName() != ""
}

// InstanceColumn returns the column that follows those of Instances.
func (all Images) InstanceColumn() output.Column { return imageColumn(all.OfInstance) }

func imageColumn[M proto.Message](image func(M) string) output.Column {
	c := output.ExtraCol("IMAGE", image)
	c.Shorten = ShortImage
	return c
}

// ShortImage returns an image, or a change of images, without registry and path: shop:1.4 for hub.test/team/shop:1.4.
func ShortImage(text string) string {
	images := strings.Split(text, "->")
	for i, image := range images {
		images[i] = output.Last(image)
	}
	return strings.Join(images, "->")
}

// ofGroup returns the image that a group launches or, during a refresh, the one that leaves and the one that comes.
func (all Images) ofGroup(g *pb.Group) string {
	f := g.Refresh
	switch {
	case f.GetState() == pb.Refresh_ROLLING_BACK:
		return imageChange(all.of(g.Name, f.Target), all.of(g.Name, f.Source))
	case RefreshRuns(f):
		return all.ofRefresh(g)
	}
	return all.of(g.Name, g.LaunchConfiguration)
}

// ofRefresh returns the images of the source and the target of a group's last refresh.
func (all Images) ofRefresh(g *pb.Group) string {
	return imageChange(all.of(g.Name, g.Refresh.GetSource()), all.of(g.Name, g.Refresh.GetTarget()))
}

// imageChange names a repository once if only the tag changes: shop:1.4->1.5.
func imageChange(from, to string) string {
	if from == to || from == "" {
		return to
	}
	if to == "" {
		return from + "->none"
	}
	repository := from[:strings.LastIndexByte(from, ':')+1]
	tag, sameRepository := strings.CutPrefix(to, repository)
	colonIsOfPort := strings.Contains(from[len(repository):]+tag, "/")
	if sameRepository && !colonIsOfPort {
		return from + "->" + tag
	}
	return from + "->" + to
}
