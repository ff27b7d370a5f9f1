package resource

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Groups keep their number of instances at the desired capacity.
var Groups = &Kind{
	Noun:       "group",
	Manifest:   "Group",
	Collection: "groups",
	Message:    &pb.Group{},
	Short:      "Groups of instances that are kept at a desired capacity",
	Example:    Example{Name: "web", Create: "--min 2 --max 8 --configuration web --balancer edge/web", Update: "--max 12"},
	Fields:     groupFields,
	Columns: slices.Concat([]output.Column{
		output.Col("NAME", func(g *pb.Group) string { return ShortName(g.Name) }),
		output.Col("STATUS", groupStatus),
		output.Col("DESIRED", func(g *pb.Group) string { return count(g.DesiredCapacity) }),
		output.Col("MIN", minCell),
		output.Col("MAX", maxCell),
		output.Col("IN-SERVICE", func(g *pb.Group) string { return count(g.GetCounts().GetInService()) }),
		output.Col("OUTDATED", func(g *pb.Group) string { return count(g.GetCounts().GetOutdated()) }),
		output.Col("CONFIG", configurationOfGroup),
	}, output.InWide(
		output.ColAt("AGE", func(g *pb.Group, now time.Time) string { return output.Age(g.CreateTime, now) }),
		output.Col("COUNTED", func(g *pb.Group) string { return count(g.GetCounts().GetCounted()) }),
		output.Col("PENDING", func(g *pb.Group) string {
			return count(g.GetCounts().GetInitial() + g.GetCounts().GetPending() + g.GetCounts().GetWaiting())
		}),
		output.Col("LEAVING", func(g *pb.Group) string { return count(g.GetCounts().GetTerminating()) }),
		output.Col("UNHEALTHY", func(g *pb.Group) string { return count(g.GetCounts().GetUnhealthy()) }),
		output.Col("TOTAL", func(g *pb.Group) string { return count(g.GetCounts().GetTotal()) }),
		output.ColAt("COOLDOWN", func(g *pb.Group, now time.Time) string { return output.Until(g.CooldownUntil, now) }),
		output.Col("BALANCERS", balancersOfGroup),
		output.Col("ACCESS-LISTS", accessListsOfGroup),
		output.ColIfSet("LAUNCHES", launchVersion),
		output.ColIfSet("REFRESH", refreshCell),
		output.ColIfSet("WARMED", warmedCell),
		output.ColIfSet("WORK", workCell),
	), []output.Column{
		output.ColIfSet("NEED-MIB", needCell),
		output.ColIfSet("OVERRIDE-UNTIL", func(g *pb.Group) string { return orderCell(g.Override.GetOrder()) }),
		output.ColIfSet("PAUSED-UNTIL", func(g *pb.Group) string { return orderCell(g.TimedPause) }),
	}),
	describeWithImages: describeGroup,
}

// needCell returns the memory reservation, or else the measured need, or "".
func needCell(g *pb.Group) string {
	return countIfSet(cmp.Or(g.MemoryReservationMib, g.MemoryNeed.GetMemoryMib()))
}

// groupStatus returns the state, ASLEEP and SUSPENDED if the group or its processes are, and the conditions that hold.
func groupStatus(g *pb.Group) string {
	words := []string{g.State.String()}
	if isAsleep(g) {
		words = append(words, "ASLEEP")
	}
	if len(g.SuspendedProcesses) > 0 {
		words = append(words, "SUSPENDED")
	}
	for _, c := range g.Conditions {
		if c.Status == pb.Condition_TRUE {
			words = append(words, c.Type)
		}
	}
	return strings.Join(words, ",")
}

// configurationOfGroup returns the reference as it is typed: web, web@3, web@DEFAULT.
func configurationOfGroup(g *pb.Group) string {
	r := g.Configuration
	if r.GetName() == "" {
		return ""
	}
	name := output.Last(r.Name)
	switch v := r.GetVersion().AsInterface().(type) {
	case float64:
		return name + "@" + strconv.FormatFloat(v, 'f', -1, 64)
	case string:
		if v != "LATEST" {
			return name + "@" + v
		}
	}
	return name
}

func hostnamesOfGroup(g *pb.Group) string {
	var names []string
	for _, b := range g.Balancers {
		names = append(names, b.Hostnames...)
	}
	return join(names, func(name string) string { return name })
}

func balancersOfGroup(g *pb.Group) string {
	return join(g.Balancers, func(b *pb.Group_Balancer) string { return b.Provider + "/" + b.Pool })
}

// balancerSettings returns a row for each balancer that has settings, apart from the host names.
func balancerSettings(g *pb.Group) (rows [][]string) {
	for _, b := range g.Balancers {
		rest := proto.CloneOf(b)
		rest.Provider = ""
		rest.Pool = ""
		rest.Hostnames = nil
		if text := elementText(fieldNamed(g, "balancers"), protoreflect.ValueOfMessage(rest.ProtoReflect())); text != "" {
			rows = append(rows, []string{b.Provider + "/" + b.Pool, text})
		}
	}
	return rows
}

func accessListsOfGroup(g *pb.Group) string {
	return join(g.AccessLists, func(l *pb.Group_AccessList) string { return l.Provider + "/" + l.List })
}

func costOfGroup(g *pb.Group) string {
	if g.Cost == nil {
		return ""
	}
	cost := autoscaling.DescribePrice(g.Cost.Hourly, g.Cost.Currency)
	if n := g.Cost.UnpricedMachines; n > 0 {
		cost += fmt.Sprintf(", and %d without a price", n)
	}
	return cost
}

func describeGroup(d *output.Description, m proto.Message, images Images) {
	g := m.(*pb.Group)
	c := g.GetCounts()
	d.Fact("Name", g.Name)
	d.Fact("ARI", g.Ari)
	d.Fact("UID", g.Uid)
	d.Fact("Status", groupStatus(g))
	d.Fact("Capacity", fmt.Sprintf("desired %s, min %s, max %s", count(g.DesiredCapacity), count(g.MinSize), count(g.MaxSize)))
	d.Fact("Override", DescribeOverride(g.Override))
	d.Fact("Paused", DescribeOrder(g.TimedPause))
	d.Fact("Instances", fmt.Sprintf("%d counted, %d in service, %d initial, %d pending, %d waiting, %d standby, "+
		"%d leaving, %d unhealthy, %d outdated, %d in all",
		c.GetCounted(), c.GetInService(), c.GetInitial(), c.GetPending(), c.GetWaiting(), c.GetStandby(), c.GetTerminating(),
		c.GetUnhealthy(), c.GetOutdated(), c.GetTotal()))
	d.Fact("Hosts of", g.HostGroup.GetProvider())
	d.Fact("Rents for", strings.Join(g.HostGroup.GetNamespaces(), ", "))
	d.Fact("Cost", costOfGroup(g))
	d.Fact("Configuration", configurationOfGroup(g))
	d.Fact("Launches", VersionName(g.LaunchConfiguration))
	d.Fact("Image", images.of(g.Name, g.LaunchConfiguration))
	d.Fact("Image digest", g.ImageDigest)
	describeRefresh(d, g, images)
	describeIdle(d, g)
	describeWork(d, g)
	d.Fact("PreDeploy job", g.PreDeployStatus.GetJob())
	d.Fact("  Failure", g.PreDeployStatus.GetFailure())
	if g.Exclusive {
		d.Fact("Exclusive", "true")
	}
	if g.AllowJobs {
		d.Fact("Allows jobs", "while it has no volume")
	}
	if g.Failover {
		d.Fact("Failover", "while it has no volume")
	}
	d.Fact("Shared volumes", strings.Join(g.SharedVolumes, ", "))
	if g.Exclusive || len(g.SharedVolumes) > 0 {
		d.Fact("Volume hosts", labels(g.VolumeHosts))
	}
	d.Fact("Backup", describeBackupPolicy(g.Backup))
	d.Fact("Zones", join(g.Zones, (*pb.Group_Zone).GetZone))
	d.Fact("Balancers", balancersOfGroup(g))
	if names := hostnamesOfGroup(g); names != "" {
		d.Fact("Host names", names)
	}
	d.Fact("Service names", strings.Join(g.ServiceNames, ", "))
	if g.MaxConnections > 0 {
		d.Fact("Max connections", fmt.Sprint(g.MaxConnections))
	}
	if need := g.MemoryNeed; need != nil {
		d.Fact("Memory need", fmt.Sprintf("%d MiB for each instance, as measured", need.MemoryMib))
	}
	if g.MemoryReservationMib > 0 {
		d.Fact("Memory reservation", fmt.Sprintf("%d MiB for each instance", g.MemoryReservationMib))
	}
	d.Fact("Access lists", accessListsOfGroup(g))
	d.Fact("Health checks", join(g.GetHealthCheck().GetTypes(), pb.HealthCheck_Type.String))
	if m := g.Maintenance; m != nil {
		d.Fact("Maintenance", fmt.Sprintf("%s%% to %s%% of desired", count(m.MinHealthyPercent), count(m.MaxHealthyPercent)))
	}
	if g.MaxInstanceLifetime.AsDuration() > 0 {
		d.Fact("Max lifetime", output.Span(g.MaxInstanceLifetime))
	}
	if w := g.MaintenanceWindow; w != nil {
		d.Fact("Maintenance window", fmt.Sprintf("%s (%s) for %s", w.Cron, w.TimeZone, output.Span(w.Duration)))
	}
	if g.DeletionProtection > pb.Group_DeletionProtection_NONE {
		d.Fact("Deletion protection", g.DeletionProtection.String())
	}
	d.Fact("Default cooldown", output.Span(g.DefaultCooldown))
	d.Fact("Cooldown ends in", output.Until(g.CooldownUntil, d.Now))
	d.Fact("Suspended", join(g.SuspendedProcesses, pb.Group_Process.String))
	d.Fact("Labels", labels(g.Labels))
	d.When("Created", g.CreateTime)
	d.When("Updated", g.UpdateTime)
	d.Table("Balancer settings", balancerSettings(g))
	var rows [][]string
	for _, c := range g.Conditions {
		rows = append(rows, []string{c.Type, c.Status.String(), c.Reason, output.Age(c.Time, d.Now), c.Message})
	}
	d.Table("Conditions", rows)
}
