package resource

import (
	"fmt"
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ScalesToZero reports whether the group sleeps without requests.
func ScalesToZero(g *pb.Group) bool { return g.GetScaleToZero().GetIdleTime().AsDuration() > 0 }

func isAsleep(g *pb.Group) bool {
	_, high := Bounds(g)
	return ScalesToZero(g) && g.GetDesiredCapacity() == 0 && high > 0
}

// warmedCell returns the parked instances and the size of the warm pool: 1/2.
func warmedCell(g *pb.Group) string {
	warmed, size := g.GetCounts().GetWarmed(), g.GetWarmPool().GetSize()
	if warmed+size == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", warmed, size)
}

func describeIdle(d *output.Description, g *pb.Group) {
	if p := g.WarmPool; p.GetSize() > 0 {
		d.Fact("Warm pool", fmt.Sprintf("%d warmed, size %d, mode %s, reuse %s", g.GetCounts().GetWarmed(), p.Size, p.Mode, YesNo(p.Reuse)))
	}
	if z := g.ScaleToZero; ScalesToZero(g) {
		d.Fact("Scale to zero", fmt.Sprintf("after %s without requests; a request waits up to %s for an instance",
			output.Span(z.IdleTime), output.Span(z.HoldTimeout)))
		d.Fact("Quiet paths", strings.Join(z.QuietPaths, ", "))
	}
}
