package aws

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// In AWS a refresh lists the alarms that fail it, while in AS each alarm has the flag fails_refresh. alarmBorrowed is the note
// that marks an alarm whose flag was set for such a list. The next refresh that does not list the alarm clears the flag.
const alarmBorrowed = "fails_refresh"

type refreshAlarms struct{ Alarms []string }

func (p *refreshPreferences) alarms() []string {
	if p.AlarmSpecification == nil {
		return nil
	}
	return p.AlarmSpecification.Alarms
}

// checkAlarms refuses the alarms that could not fail the refresh.
func (p *refreshPreferences) checkAlarms(ctx context.Context, c *call, g *pb.Group) error {
	const member = "Preferences.AlarmSpecification.Alarms"
	for _, name := range groupUnique(p.alarms()) {
		a, err := dialects.Find[*pb.AlarmTask](ctx, c, g.GetName(), name)
		lacksLatency, poolsErr := latencyIsMissing(ctx, c, g, a.GetMetric())
		switch err := cmp.Or(err, poolsErr); {
		case dialects.Is(err, autoscaling.NotFound):
			return dialects.Refuse(member, "has %.255q, which is no alarm of this group", name)
		case err != nil:
			return err
		case a.GetState() == pb.AlarmTask_ALARM:
			return dialects.Refuse(member, "has %q, which is in the state ALARM already", name)
		case !a.GetEnabled():
			return dialects.Refuse(member, "has %q, which is not evaluated, since ActionsEnabled is false", name)
		case strings.HasPrefix(a.GetMetric().GetName(), metricUnmeasured):
			return dialects.Refuse(member, "has %q, whose metric is not measured", name)
		case lacksLatency:
			return dialects.Refuse(member, "has %q, whose metric is not measured: %s", name, latencyLack)
		}
	}
	return nil
}

// borrowAlarms sets fails_refresh on the listed alarms, and clears it where only an earlier list had set it.
func (p *refreshPreferences) borrowAlarms(ctx context.Context, c *call, g *pb.Group) error {
	ids := dialects.Map(p.alarms(), dialects.ID)
	isNamed := func(a *pb.AlarmTask) bool { return slices.Contains(ids, dialects.LastID(a.GetName())) }
	page, err := dialects.List(ctx, c, dialects.Query[*pb.AlarmTask]{Parent: g.GetName(), Keep: func(a *pb.AlarmTask) bool {
		return isNamed(a) && !a.GetFailsRefresh() || !isNamed(a) && c.Note(a, alarmBorrowed) != ""
	}})
	for i := 0; err == nil && i < len(page.Rows); i++ {
		_, err = dialects.Update(ctx, c, page.Rows[i].GetName(), func(a *pb.AlarmTask) error {
			a.FailsRefresh = isNamed(a)
			c.SetNote(a, alarmBorrowed, "")
			if a.FailsRefresh {
				c.SetNote(a, alarmBorrowed, "true")
			}
			return nil
		})
	}
	return err
}
