package resource

import (
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// VersionName formats a version as it is typed: web@3.
func VersionName(v *pb.VersionReference) string {
	if v.GetName() == "" {
		return ""
	}
	return output.Last(v.Name) + "@" + count(v.Version)
}

// RefreshRuns reports whether there is a refresh that has not ended.
func RefreshRuns(f *pb.Refresh) bool {
	switch f.GetState() {
	case pb.Refresh_CANARY, pb.Refresh_REPLACING, pb.Refresh_CHECKPOINT, pb.Refresh_BAKING, pb.Refresh_ROLLING_BACK:
		return true
	}
	return false
}

// AwaitsApproval reports whether only continue-refresh ends the present wait of the group's refresh.
func AwaitsApproval(g *pb.Group) bool {
	f := g.GetRefresh()
	return g.GetRollout().GetRequireApproval() && f.GetWaitEndTime() != nil &&
		(f.State == pb.Refresh_CANARY || f.State == pb.Refresh_CHECKPOINT)
}

// RefreshVersions returns the source and the target: web@1->web@2.
func RefreshVersions(f *pb.Refresh) string {
	return VersionName(f.GetSource()) + "->" + VersionName(f.GetTarget())
}

// RefreshProgress returns the state and the counts: REPLACING, 2 of 4 replaced.
func RefreshProgress(f *pb.Refresh) string {
	text := f.State.String()
	if total := f.GetReplaced() + f.GetRemaining(); total > 0 {
		text += fmt.Sprintf(", %d of %d replaced", f.GetReplaced(), total)
	}
	if f.GetSkipped() > 0 {
		text += fmt.Sprintf(", %d skipped", f.GetSkipped())
	}
	return text
}

// RefreshTraffic returns what the balancer saw of new and old instances, or "" if it saw no request.
func RefreshTraffic(f *pb.Refresh) string {
	cohort := func(c *pb.Refresh_Cohort) string {
		if c.GetRequests() == 0 {
			return "no requests"
		}
		if c.LatencyP90 == nil {
			return fmt.Sprintf("%d of %d requests failed", c.Errors, c.Requests)
		}
		if noneEnded := c.Errors == 0 && c.LatencyP90.AsDuration() == 0; noneEnded {
			return fmt.Sprintf("%d requests, none answered", c.Requests)
		}
		if c.LatencyP90.AsDuration() < time.Millisecond {
			return fmt.Sprintf("%d of %d requests failed, p90 below 1ms", c.Errors, c.Requests)
		}
		return fmt.Sprintf("%d of %d requests failed, p90 %s", c.Errors, c.Requests, output.Took(c.LatencyP90.AsDuration()))
	}
	t := f.GetTraffic()
	if t.GetNew().GetRequests()+t.GetOld().GetRequests() == 0 {
		return ""
	}
	return "new: " + cohort(t.New) + "; old: " + cohort(t.Old)
}

// launchVersion returns "" for a group that has had no refresh: it launches what it names.
func launchVersion(g *pb.Group) string {
	if g.Refresh == nil {
		return ""
	}
	return VersionName(g.LaunchConfiguration)
}

func refreshCell(g *pb.Group) string {
	switch f := g.Refresh; {
	case f == nil:
		return ""
	case RefreshRuns(f):
		return fmt.Sprintf("%s,%d/%d", f.State, f.GetReplaced(), f.GetReplaced()+f.GetRemaining())
	default:
		return f.State.String()
	}
}

func describeRefresh(d *output.Description, g *pb.Group, images Images) {
	if g.Rollout != nil {
		d.Fact("Rollout", textOf(fieldNamed(g, "rollout"), g.ProtoReflect().Get(fieldNamed(g, "rollout"))))
	}
	f := g.Refresh
	if f == nil {
		return
	}
	d.Fact("Refresh", fmt.Sprintf("%d, %s, %s", f.Id, RefreshVersions(f), RefreshProgress(f)))
	d.Fact("  Images", images.ofRefresh(g))
	d.Fact("  Message", output.Line(f.Message))
	d.Fact("  Traffic", RefreshTraffic(f))
	d.Fact("  Warning", output.Line(f.WatchWarning))
	d.Fact("  Trial", output.Line(f.TrialMessage))
	d.When("  Started", f.StartTime)
	d.When("  Wait ends", f.WaitEndTime)
	d.When("  Ended", f.EndTime)
	if AwaitsApproval(g) {
		d.Fact("  To approve", CommandOn(g.Name, "group continue-refresh"))
	}
}
