package app

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// verdict is the server's answer to whether a group is ready. The answer lists doubts, each a reason against readiness with a
// code (see Readiness.Doubt in the API). The fields sort them by what a waiting command prints.
type verdict struct {
	*pb.Readiness
	// group is nil while the cluster does not respond.
	group *pb.Group
	ready bool
	// isLate reports that the wait has used up its time.
	isLate bool
	// hasGrace reports that a doubt may last only for a grace time.
	hasGrace bool
	// isTroubled reports that a doubt becomes a failure after its grace time. HOST_LATE, a host's overdue confirmation that its
	// instances run, only becomes a warning.
	isTroubled bool
	// reason is what the group waits for, apart from launches. It may be empty.
	reason string
	// launch says why missing instances do not come, and failure why the group will not be ready. Both may be nil.
	launch, failure *pb.Readiness_Doubt
	warnings        []string
}

// holds reports whether a doubt with one of the codes keeps the group from being ready.
func (v verdict) holds(codes ...string) bool {
	return slices.ContainsFunc(v.GetDoubts(), func(d *pb.Readiness_Doubt) bool {
		return d.State != pb.Readiness_READY && slices.Contains(codes, d.Code)
	})
}

var launchCodes = []string{"LAUNCH_WAITS", "LAUNCH_FAILED", "LAUNCH_BLOCKED", "LAUNCH_DELAYED", "STALLED"}

// verdictOf sorts the doubts into the fields of a verdict. excused is the id of an instance, or "". Its failed launch does not
// fail the group, since a service that it may need was still starting: the wait goes on until another launch has been tried.
func verdictOf(answer *pb.Readiness, excused string) verdict {
	v := verdict{Readiness: answer, ready: answer.State == pb.Readiness_READY}
	for _, d := range v.Doubts {
		switch {
		case d.State == pb.Readiness_READY && d.Reason != "":
			v.warnings = append(v.warnings, d.Reason)
		case slices.Contains(launchCodes, d.Code):
			v.launch = d
		case d.Code != "SHORT" && d.Code != "UNTRIED": // these say only that instances are missing, which the counts show
			v.reason = cmp.Or(v.reason, d.Reason)
		}
		if d.GraceTime != nil {
			v.hasGrace = true
			v.isTroubled = v.isTroubled || d.Code != "HOST_LATE"
		}
		awaitsAttempt := d == v.launch && d.Instance != "" && d.Instance == excused
		if d.State == pb.Readiness_FAILED && !awaitsAttempt {
			v.failure = cmp.Or(v.failure, d)
		}
	}
	return v
}

func failureOf(d *pb.Readiness_Doubt) error { return errorOfLines(d.Reason, d.Advice, d.Command) }

// stallOf returns the error of a group whose launches fail, or do not happen, for the reason.
func stallOf(v verdict, reason string) error {
	return errorOfLines(describeUnready(v), reason, v.launch.Advice, "to see more: "+resource.CommandOn(v.group.Name, "explain group"))
}

func errorOfLines(lines ...string) error {
	return errors.New(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n  "))
}

// describeUnready returns the first line of the error of a group that is not ready. The code SHORT means that capacity is
// missing.
func describeUnready(v verdict) string {
	g := v.group
	switch {
	case v.reason == "" && !v.holds("SHORT"):
		return fmt.Sprintf("group %s is still starting", resource.ShortName(g.Name))
	case v.reason == "":
		return shortage(g)
	case hasCapacity(g):
		return fmt.Sprintf("group %s is not ready (%s)", resource.ShortName(g.Name), v.reason)
	}
	return fmt.Sprintf("%s (%s)", shortage(g), v.reason)
}

// hasCapacity reports whether the group counts its desired capacity in service.
func hasCapacity(g *pb.Group) bool {
	c := g.Counts
	if c == nil || healthy(c) >= g.GetDesiredCapacity() {
		return true
	}
	// An instance may count as several, and only Counted has those weights. It includes instances that do not serve yet, so
	// it proves the capacity only if none is launching or unhealthy.
	return c.GetCounted() >= g.GetDesiredCapacity() && c.GetInitial()+c.GetPending()+c.GetWaiting() == 0 && healthy(c) == c.GetInService()
}

// healthy returns the number of instances in service, less those of them that must be unhealthy. The count of unhealthy instances
// covers all states, so as many as possible are assumed to be out of service.
func healthy(c *pb.Group_Counts) int32 {
	return c.GetInService() - min(c.GetInService(), max(0, c.GetUnhealthy()-(c.GetTotal()-c.GetInService())))
}

func shortage(g *pb.Group) string {
	return fmt.Sprintf("group %s has %d healthy instances in service, and its desired capacity is %d",
		resource.ShortName(g.Name), healthy(g.Counts), g.GetDesiredCapacity())
}
