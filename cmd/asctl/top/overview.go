package top

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// overview is a group's image and traffic, and when they were read.
type overview struct {
	resource.Overview
	read time.Time
}

// readOverviews reads the overviews that are missing or old. The rest of the screen is of use without them.
func (s *source) readOverviews(ctx context.Context, groups []*pb.Group, c pb.Consistency, d *snapshot) {
	now := s.now()
	maps.DeleteFunc(s.overviews, func(_ string, o overview) bool { return now.Sub(o.read) > time.Minute })
	due := slices.DeleteFunc(slices.Clone(groups), func(g *pb.Group) bool {
		return now.Sub(s.overviews[g.Name].read) < trendMaxAge
	})
	fresh, _ := resource.ReadOverviews(ctx, s.conn, due, c, now) // its cells show what is missing
	for name, o := range fresh {
		s.overviews[name] = overview{Overview: o, read: now}
	}
	d.overviews = resource.Overviews{}
	for name, o := range s.overviews {
		d.overviews[name] = o.Overview
	}
}

// instanceImages are the images of the open group's instances, and when they were read.
type instanceImages struct {
	resource.Images
	read time.Time
}

// readImages reads the images of the instances if one is missing, or if they are old.
func (s *source) readImages(ctx context.Context, c pb.Consistency, d *snapshot) {
	isOld := s.now().Sub(s.images.read) >= trendMaxAge
	if isOld || slices.ContainsFunc(d.instances, s.images.Lacks) {
		images, _ := resource.ReadImages(ctx, s.conn, d.instances, c) // its cells show what is missing
		s.images = instanceImages{Images: images, read: s.now()}
	}
	d.images = s.images.Images
}

// overviewColumns follow the state of a group. Traffic comes first, because it changes.
var overviewColumns = []struct {
	title string
	cell  func(resource.Overview) string
}{
	{"Req/s", func(o resource.Overview) string { return o.Requests }},
	{"Err/s", func(o resource.Overview) string { return o.Errors }},
	{"P99", func(o resource.Overview) string { return o.Latency }},
	{"Image", func(o resource.Overview) string { return resource.ShortImage(o.Image) }},
	{"Host names", func(o resource.Overview) string { return o.Hostnames }},
}

// withOverviews extends the lines of the list of groups by the columns of their overviews.
func (m *model) withOverviews(lines []string) []string {
	for _, column := range overviewColumns {
		lines = withColumn(m, lines, column.title, m.groups, func(g *pb.Group) string {
			return column.cell(m.overviews.Of(g))
		})
	}
	return lines
}

// withColumn extends the lines of a list, titles first, by a column if it has a value and fits the screen. So no state
// or reason is cut for it.
func withColumn[T any](m *model, lines []string, title string, items []T, value func(T) string) []string {
	rows := [][]string{{lines[0], m.paint(resting, title)}}
	hasValue := false
	for i, line := range lines[1:] {
		cell := ""
		for _, item := range window(items, m.top+i-m.skip, 1) {
			cell = m.paint(plain, value(item))
			hasValue = hasValue || cell != ""
		}
		rows = append(rows, []string{line, cell})
	}
	extended := m.table(rows, m.width)
	tooWide := slices.ContainsFunc(extended, func(line string) bool { return ansi.StringWidth(line) > m.width })
	if hasValue && !tooWide {
		return extended
	}
	return lines
}

// overviewLine returns the line with the overview of the open group, or none if nothing applies to it.
func (m *model) overviewLine(g *pb.Group) []string {
	var parts []string
	for _, column := range overviewColumns {
		if cell := column.cell(m.overviews.Of(g)); cell != "" {
			parts = append(parts, m.paint(resting, column.title)+" "+m.paint(plain, cell))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{strings.Join(parts, "  ")}
}
