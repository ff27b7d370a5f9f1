package resource

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// workCell returns what the group knows of its instances' tasks.
func workCell(g *pb.Group) string {
	var words []string
	if g.BusyCheck != nil {
		words = append(words, "busy-check")
	}
	if g.SingleUse {
		words = append(words, "single-use")
	}
	return strings.Join(words, ",")
}

func describeWork(d *output.Description, g *pb.Group) {
	d.Fact("Busy check", busyCheckText(g.BusyCheck))
	d.Fact("Max busy time", output.Span(g.BusyCheck.GetMaxBusyTime()))
	d.Fact("Single use", yesIf(g.SingleUse))
	if g.MaxLaunchesPerHour > 0 {
		d.Fact("Max launches", fmt.Sprintf("%d per hour", g.MaxLaunchesPerHour))
	}
}

func busyCheckText(c *pb.BusyCheck) string {
	switch {
	case c == nil:
		return ""
	case c.Metric != "":
		return "metric " + c.Metric
	case c.Port != 0:
		return fmt.Sprintf("GET %s on port %d", c.Http, c.Port)
	case c.Http != "":
		return "GET " + c.Http
	}
	return "command " + lineBreaks.Replace(strings.Join(c.Command, " "))
}

func busyCell(i *pb.Instance) string {
	if i.Busy == nil {
		return ""
	}
	return i.Busy.State.String()
}

// killCell returns how long a finishing instance may still run.
func killCell(i *pb.Instance, now time.Time) string {
	if !i.Finishing || i.KillTime == nil {
		return ""
	}
	return cmp.Or(output.Until(i.KillTime, now), "0s")
}

func describeBusy(d *output.Description, i *pb.Instance) {
	if b := i.Busy; b != nil {
		d.Fact("Busy check", fmt.Sprintf("%s (asked %s ago)", b.State, output.Age(b.CheckTime, d.Now)))
		d.When("  Since", b.StartTime)
		d.Fact("  Failure", output.Line(b.Message))
	}
	d.When("Stop signal", i.SignalTime)
	if i.Finishing {
		d.Fact("May finish until", due(i.KillTime, d.Now))
	}
}
