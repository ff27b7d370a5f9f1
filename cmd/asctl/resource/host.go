package resource

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Hosts are where compute providers make machines. They belong to the cluster, not to a namespace.
var Hosts = &Kind{
	Noun:       "host",
	Collection: "hosts",
	OfCluster:  true,
	OfProvider: true,
	Message:    &pb.Host{},
	Short:      "The hosts on which compute providers make machines",
	Example:    Example{Name: "sim/h1", Update: "--reserved-memory-mib 2048"},
	describe:   describeHost,
	Fields: []Field{
		{Flag: "reserved-cpu-millis", Path: "reserved.cpu_millis", Usage: "thousandths of a core that instances may not take"},
		{Flag: "reserved-memory-mib", Path: "reserved.memory_mib", Usage: "memory in MiB that instances may not take"},
		{Flag: "overcommit-cpu", Path: "overcommit.cpu", Usage: "how much of its cores instances may take in all, such as 1.5 (default 1)"},
		{Flag: "overcommit-memory", Path: "overcommit.memory", Usage: "how much of its memory instances may take in all (default 1)"},
		labelsField,
	},
	Columns: slices.Concat([]output.Column{
		output.Col("NAME", func(h *pb.Host) string { return ShortName(h.Name) }),
		output.Col("STATE", hostState),
		output.Col("ZONE", func(h *pb.Host) string { return h.Zone }),
		output.Col("INSTANCES", func(h *pb.Host) string { return usedOf(h, (*pb.Host_Resources).GetInstances) }),
		output.Col("CPU-MILLIS", func(h *pb.Host) string { return usedOf(h, (*pb.Host_Resources).GetCpuMillis) }),
		output.Col("MEMORY-MIB", func(h *pb.Host) string { return usedOf(h, (*pb.Host_Resources).GetMemoryMib) }),
	}, output.InWide(
		output.ColAt("DRAINS-FOR", func(h *pb.Host, now time.Time) string { return output.Age(h.GetDrain().GetStartTime(), now) }),
		output.Col("REASON", func(h *pb.Host) string { return h.GetDrain().GetReason() }),
		output.Col("LABELS", func(h *pb.Host) string { return labels(h.Labels) }),
		output.Col("ADDRESS", (*pb.Host).GetAddress),
		output.Col("SSH", func(h *pb.Host) string { return h.GetSsh().GetAddress() }),
	), []output.Column{
		output.ColIfSet("COST", costOfHost),
		output.ColIfSet("STAYS", func(h *pb.Host) string { return h.Bought.GetStays() }),
	}, []output.Column{
		usageColumn("CPU-USED", func(u *pb.Host_Usage) string { return fmt.Sprintf("%.0f%%", u.CpuPercent) }),
		usageColumn("MEMORY-USED", func(u *pb.Host_Usage) string { return partInGiB(u.MemoryUsedMib, u.MemoryTotalMib) }),
		usageColumn("DISK-USED", func(u *pb.Host_Usage) string { return partInGiB(u.DiskUsedMib, u.DiskTotalMib) }),
		output.ColIfSet("USE-MIB", func(h *pb.Host) string { return countIfSet(h.UsedMemoryMib) }),
		output.ColIfSet("NEEDED-MIB", func(h *pb.Host) string { return countIfSet(h.NeededMemoryMib) }),
	}),
}

// usageColumn returns a column that is shown if a host was measured.
func usageColumn(title string, format func(*pb.Host_Usage) string) output.Column {
	return output.ColIfSet(title, func(h *pb.Host) string {
		if h.Usage == nil {
			return ""
		}
		return format(h.Usage)
	})
}

// partInGiB formats a part and its whole, which are in MiB: 1.2/3.8Gi.
func partInGiB(part, whole int32) string {
	return fmt.Sprintf("%.1f/%.1fGi", float64(part)/1024, float64(whole)/1024)
}

func countIfSet(n int32) string {
	if n == 0 {
		return ""
	}
	return count(n)
}

func costOfHost(h *pb.Host) string {
	if h.Bought.GetHourlyPrice() == 0 {
		return ""
	}
	return autoscaling.DescribePrice(h.Bought.HourlyPrice, h.Bought.Currency)
}

// hostState returns the state with what callers did to the host, and its conditions: READY,DRAINING.
func hostState(h *pb.Host) string {
	state := h.State.String()
	switch {
	case h.Drain.GetRemove():
		state += ",REMOVING"
	case h.Drain.GetReadyForReboot():
		state += ",DRAINED_FOR_REBOOT"
	case h.Drain != nil && h.Allocated.GetInstances() == 0:
		state += ",DRAINED"
	case h.Drain != nil:
		state += ",DRAINING"
	case h.State == pb.Host_READY && !h.Schedulable:
		state += ",CORDONED"
	}
	for _, c := range h.Conditions {
		state += "," + c.Type
	}
	return state
}

// usedOf formats what instances take of one of the host's resources: 3/8, or 3 if there is no limit.
func usedOf(h *pb.Host, of func(*pb.Host_Resources) int32) string {
	used, most := of(h.Allocated), of(h.Allocatable)
	if most == 0 {
		return count(used)
	}
	return count(used) + "/" + count(most)
}

func describeHost(d *output.Description, m proto.Message) {
	h := m.(*pb.Host)
	d.Fact("Name", h.Name)
	d.Fact("State", hostState(h))
	d.Fact("Zone", h.Zone)
	d.Fact("Rented as", h.Bought.GetInstance())
	d.Fact("  Cause", h.Bought.GetCause())
	d.Fact("  Stays", h.Bought.GetStays())
	d.Fact("  Cost", costOfHost(h))
	d.Fact("Address", cmp.Or(h.PortsAddress, h.Address))
	if s := h.Ssh; s != nil {
		d.Fact("SSH", s.User+"@"+s.Address+", host key "+s.HostKey)
	}
	d.Fact("Instances", usedOf(h, (*pb.Host_Resources).GetInstances))
	d.Fact("CPU", usedOf(h, (*pb.Host_Resources).GetCpuMillis)+" thousandths of a core")
	d.Fact("Memory", usedOf(h, (*pb.Host_Resources).GetMemoryMib)+" MiB")
	if needed := countIfSet(h.NeededMemoryMib); needed != "" {
		d.Fact("  Needed", needed+" MiB more, by instances without a limit")
	}
	if used := countIfSet(h.UsedMemoryMib); used != "" {
		d.Fact("  Use", used+" MiB, by all containers within the last minute")
	}
	if r := h.Reserved; r != nil {
		d.Fact("Reserved", fmt.Sprintf("%d thousandths of a core, %d MiB", r.CpuMillis, r.MemoryMib))
	}
	if o := h.Overcommit; o != nil {
		d.Fact("Overcommit", fmt.Sprintf("%g of the cores, %g of the memory", cmp.Or(o.Cpu, 1), cmp.Or(o.Memory, 1)))
	}
	d.Fact("Architecture", h.Architecture)
	d.Fact("Labels", labels(h.Labels))
	for _, c := range h.Conditions {
		d.Fact(c.Type, c.Message)
	}
	d.When("Updated", h.UpdateTime)
	d.When("Silent since", h.UnreachableTime)
	d.Fact("Problem", h.Problem)
	if drain := h.Drain; drain != nil {
		d.When("Drain started", drain.StartTime)
		d.When("Drain deadline", drain.Deadline)
		d.Fact("Drain reason", drain.Reason)
		var rows [][]string
		for _, b := range slices.Concat(drain.Blockers, drain.Staying) {
			rows = append(rows, []string{b})
		}
		d.Table("Instances that stay", rows)
	}
}

// hostName returns the full name of a host that is typed as PROVIDER/HOST or hosts/PROVIDER/HOST.
func hostName(typed string) (string, error) {
	provider, host, _ := strings.Cut(strings.TrimPrefix(typed, "hosts/"), "/")
	if CheckID(provider) != nil || host == "" || strings.Contains(host, "/") {
		return "", fmt.Errorf("%q does not name a host: expected PROVIDER/HOST", typed)
	}
	return "hosts/" + provider + "/" + host, nil
}
