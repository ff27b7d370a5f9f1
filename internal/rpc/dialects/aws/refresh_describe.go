package aws

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file serves DescribeInstanceRefreshes. AWS lists a group's past refreshes, while AS keeps only the newest. So each
// StartInstanceRefresh saves how the previous one has ended in a note, a text that the dialect stores with the group. The
// settings that a client has sent are shown only for the newest refresh, and only if that client's call has started it.

// The note with the outcomes of earlier refreshes, and how many it keeps.
const (
	refreshHistory    = "refresh_history"
	refreshMaxHistory = 10
)

type refreshOutcome struct {
	InstanceRefreshId, Status, StatusReason string
	StartTime, EndTime                      time.Time
	PercentageComplete, InstancesToUpdate   int32
}

type refreshDescription struct {
	AutoScalingGroupName string
	refreshOutcome
	refreshSettings
}

// earlierRefreshes returns the refreshes before the one with an id, the newest first.
func earlierRefreshes(c *call, g *pb.Group, newest string) (earlier []refreshOutcome) {
	_ = json.Unmarshal([]byte(c.Note(g, refreshHistory)), &earlier) // without the note there are none
	return slices.DeleteFunc(earlier, func(o refreshOutcome) bool { return o.InstanceRefreshId == newest })
}

// archiveRefresh adds the newest refresh, which has ended, to the history.
func archiveRefresh(c *call, g *pb.Group) {
	newest := refreshOf(c, g).refreshOutcome
	if newest.InstanceRefreshId == "" {
		return
	}
	newest.StatusReason = fmt.Sprintf("%.160s", newest.StatusReason) // all notes of a group share 16 KiB
	all := append([]refreshOutcome{newest}, earlierRefreshes(c, g, newest.InstanceRefreshId)...)
	note, _ := json.Marshal(all[:min(len(all), refreshMaxHistory)]) // it has only numbers, texts and times
	c.SetNote(g, refreshHistory, string(note))
}

// refreshOf describes the newest refresh. Its id is empty if there is none. If the last StartInstanceRefresh had nothing to
// replace, AS has started no refresh, and a successful one is made up from the time in the note refreshUnused.
func refreshOf(c *call, g *pb.Group) refreshDescription {
	// after is the id of the refresh that was the newest before the last StartInstanceRefresh. Ids count up by one.
	f, after := g.GetRefresh(), c.Note(g, refreshAfter)
	d := refreshDescription{AutoScalingGroupName: c.NameOf(g), refreshSettings: refreshSettings{Strategy: "Rolling"}}
	d.PercentageComplete = 100
	unused, err := time.Parse(time.RFC3339Nano, c.Note(g, refreshUnused))
	switch {
	case err == nil && after == refreshID(g, f.GetId()):
		c.Recall(g, &d.refreshSettings)
		d.InstanceRefreshId = refreshID(g, unused.UnixNano())
		d.Status = "Successful"
		d.StatusReason = "no instance needs to be replaced"
		d.StartTime = unused
		d.EndTime = unused
	case f != nil:
		reasons := []string{f.GetMessage()}
		if err != nil && after == refreshID(g, f.GetId()-1) { // else asctl has started it
			c.Recall(g, &d.refreshSettings)
		}
		if n := f.GetSkipped(); n > 0 && f.GetState() == pb.Refresh_SUCCESSFUL {
			reasons = append(reasons, fmt.Sprintf("%d of the instances were skipped: they are protected, on standby or attached", n))
		}
		d.InstanceRefreshId = refreshID(g, f.GetId())
		d.Status = refreshStatuses[f.GetState()]
		d.StatusReason = strings.Join(slices.DeleteFunc(reasons, func(reason string) bool { return reason == "" }), "; ")
		d.StartTime = dialects.Time(f.GetStartTime())
		d.EndTime = dialects.Time(f.GetEndTime())
		d.InstancesToUpdate = f.GetRemaining()
		if f.GetState() != pb.Refresh_SUCCESSFUL {
			d.PercentageComplete = 100 * f.GetReplaced() / max(f.GetReplaced()+f.GetRemaining(), 1)
		}
	}
	if d.DesiredConfiguration != nil && *d.DesiredConfiguration == (desiredConfiguration{}) {
		d.DesiredConfiguration = nil
	}
	return d
}

func describeRefreshes(ctx context.Context, c *call, in struct {
	groupRequest
	InstanceRefreshIds []string
	groupPaging
}) (out struct {
	InstanceRefreshes []refreshDescription
	NextToken         string
}, _ error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err != nil {
		return out, err
	}
	rows := []refreshDescription{refreshOf(c, g)}
	for _, o := range earlierRefreshes(c, g, rows[0].InstanceRefreshId) {
		rows = append(rows, refreshDescription{c.NameOf(g), o, refreshSettings{Strategy: "Rolling"}})
	}
	rows = slices.DeleteFunc(rows, func(d refreshDescription) bool {
		return d.InstanceRefreshId == "" || !selects(in.InstanceRefreshIds, d.InstanceRefreshId)
	})
	out.InstanceRefreshes, out.NextToken, err = groupPage(rows, in.groupPaging, defaultRecords)
	return out, err
}
