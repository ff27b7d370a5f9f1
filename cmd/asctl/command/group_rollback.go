package command

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// applyLead is how long before the start of a deploy its apply may have written a rule or a source.
const applyLead = time.Minute

func showRollback(ctx context.Context, c *call, m proto.Message) error {
	if g := m.(*pb.Group); apply.IsWorker(g) {
		warnOfNewQueue(ctx, c, g)
	}
	return showRefresh("is rolling back", pb.Refresh_ROLLED_BACK)(ctx, c, m)
}

// warnOfNewQueue names the load rules that may count the tasks of the version that is rolled back. It leaves out what it
// cannot read, since the rollback has begun.
func warnOfNewQueue(ctx context.Context, c *call, g *pb.Group) {
	conn, err := c.Connect()
	if err != nil {
		return
	}
	namespace, _ := resource.SplitName(g.Name)
	sources, _ := changeset.ListByID[*pb.MetricSource](ctx, conn, resource.MetricSources, namespace)
	_, rules, _ := resource.Rules.List(ctx, conn, resource.Query{Parent: g.Name}, 0)
	start := g.Refresh.GetStartTime().AsTime()
	for _, m := range rules {
		rule := m.(*pb.Rule)
		hasChanged := isEditedWithDeploy(rule, start)
		for _, id := range resource.SourcesReadBy(rule) {
			hasChanged = hasChanged || isEditedWithDeploy(sources[id], start)
		}
		isNew := rule.GetCreateTime().AsTime().After(firstOfDeploy(g, start))
		isRecent := hasChanged || isNew
		if rule.GetLoad() != nil && isRecent {
			c.Note("warning: a rollback keeps the recent change of rule %s or its source: if the old version reads another queue, "+
				"its tasks start no worker until you apply the old files", resource.ShortName(rule.Name))
		}
	}
}

type stamped interface {
	GetCreateTime() *timestamppb.Timestamp
	GetUpdateTime() *timestamppb.Timestamp
}

func isEditedWithDeploy(m stamped, start time.Time) bool {
	written := m.GetUpdateTime().AsTime()
	return written.After(m.GetCreateTime().AsTime()) && written.After(start.Add(-applyLead))
}

// firstOfDeploy returns from when a new rule belongs to the deploy. An apply sends its rules ahead, so in a young group a
// rule belongs to what is nearer: the group's creation or the deploy.
func firstOfDeploy(g *pb.Group, start time.Time) time.Time {
	age := start.Sub(g.GetCreateTime().AsTime())
	return start.Add(-min(applyLead, age/2))
}
