package resource

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Bounds returns the group's minimum and maximum size: those of its override while it has one, and otherwise its settings.
func Bounds(g *pb.Group) (low, high int32) {
	if o := g.GetOverride(); o != nil {
		return o.GetMinSize(), o.GetMaxSize()
	}
	return g.GetMinSize(), g.GetMaxSize()
}

func minCell(g *pb.Group) string {
	return count(cmp.Or(g.Override, &pb.Group_Override{MinSize: g.MinSize}).MinSize)
}

func maxCell(g *pb.Group) string {
	return count(cmp.Or(g.Override, &pb.Group_Override{MaxSize: g.MaxSize}).MaxSize)
}

// orderCell returns the table cell that says when an order (an override or a timed pause) ends, and who gave it. o may be nil.
func orderCell(o *pb.Group_Order) string {
	if o.GetPrincipal() == "" {
		return output.Time(o.GetEndTime())
	}
	giver, _, _ := strings.Cut(o.Principal, " ") // a token's id follows its name
	return output.Time(o.EndTime) + "," + giver
}

// DescribeOrder says when an order ends, who gave it and why; "" for nil.
func DescribeOrder(o *pb.Group_Order) string {
	if o == nil {
		return ""
	}
	s := "until " + output.Time(o.EndTime)
	if o.Principal != "" {
		s += ", by " + o.Principal
	}
	if o.Reason != "" {
		s += " (" + output.Line(o.Reason) + ")"
	}
	return s
}

// DescribeOverride returns the bounds of an override with its order; "" for nil.
func DescribeOverride(o *pb.Group_Override) string {
	if o == nil {
		return ""
	}
	return fmt.Sprintf("min %d, max %d %s", o.GetMinSize(), o.GetMaxSize(), DescribeOrder(o.Order))
}
