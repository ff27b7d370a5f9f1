package resource

import (
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Namespaces have groups, configurations and notification targets.
var Namespaces = &Kind{
	Noun:       "namespace",
	Collection: "namespaces",
	OfCluster:  true,
	Message:    &pb.Namespace{},
	Short:      "Separate sets of resources, with limits of their own",
	Example:    Example{Name: "team-a", Create: "--quota groups=20 --quota instances=500", Update: "--quota groups=30"},
	Fields: []Field{
		{Flag: "quota", Path: "quotas",
			Usage: "how many there may be of groups, instances, configurations, tokens, hostnames, metricSources and imageMib, or of rules, " +
				"tasks and hooks in each group, as groups=20; may be repeated"},
		labelsField,
	},
	Columns: append([]output.Column{
		output.Col("NAME", func(n *pb.Namespace) string { return ShortName(n.Name) }),
		output.Col("GROUPS", func(n *pb.Namespace) string { return usedOfQuota(n, "groups") }),
		output.Col("INSTANCES", func(n *pb.Namespace) string { return usedOfQuota(n, "instances") }),
		output.Col("CONFIGURATIONS", func(n *pb.Namespace) string { return usedOfQuota(n, "configurations") }),
		output.ColAt("AGE", func(n *pb.Namespace, now time.Time) string { return output.Age(n.CreateTime, now) }),
	}, output.InWide(
		output.Col("TOKENS", func(n *pb.Namespace) string { return usedOfQuota(n, "tokens") }),
		output.Col("RULES", func(n *pb.Namespace) string { return quotaOfGroups(n, "rules") }),
		output.Col("TASKS", func(n *pb.Namespace) string { return quotaOfGroups(n, "tasks") }),
		output.Col("HOOKS", func(n *pb.Namespace) string { return quotaOfGroups(n, "hooks") }),
		output.Col("LABELS", func(n *pb.Namespace) string { return labels(n.Labels) }),
		output.Col("ARI", func(n *pb.Namespace) string { return n.Ari }),
		output.ColIfSet("HOSTNAMES", func(n *pb.Namespace) string { return usedIfLimited(n, "hostnames") }),
		output.ColIfSet("IMAGE MIB", func(n *pb.Namespace) string { return usedIfLimited(n, "imageMib") }),
		output.ColIfSet("SOURCES", func(n *pb.Namespace) string { return usedIfLimited(n, "metricSources") }),
	)...),
}

// usedOfQuota formats what the namespace has and may have: 3/20, or 3 if there is no quota.
func usedOfQuota(n *pb.Namespace, quota string) string {
	used := count(n.Usage[quota])
	if most, limited := n.Quotas[quota]; limited {
		return used + "/" + count(most)
	}
	return used
}

// usedIfLimited is empty without the quota, so that its column appears only where one is set.
func usedIfLimited(n *pb.Namespace, quota string) string {
	if _, limited := n.Quotas[quota]; !limited {
		return ""
	}
	return usedOfQuota(n, quota)
}

// quotaOfGroups formats what each group may have.
func quotaOfGroups(n *pb.Namespace, quota string) string {
	if most, limited := n.Quotas[quota]; limited {
		return count(most)
	}
	return ""
}
