package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var defaultHosts = simulate.HostOptions{LaunchTime: 90 * time.Second, HourlyPrice: 1, BillingPeriod: time.Hour}

func (s *simulation) addHostFlags(c *call) {
	f, o := c.command.Flags(), &s.model.Hosts
	*o = defaultHosts
	f.Func("host-size", "`size` of a host group's machines, such as 4cpu,8GiB", s.setHostSize)
	f.Var((*daysFlag)(&o.LaunchTime), "host-launch-time", "time until a new host takes instances")
	f.Var((*numberFlag)(&o.HourlyPrice), "host-price", "price of a host for an hour")
	f.Var((*daysFlag)(&o.BillingPeriod), "host-billing-period", "time that is paid in full once begun; 0: by the second")
	f.Var((*numberFlag)(&o.MonthlyCap), "host-monthly-cap", "most that a host costs in a month; 0: no limit")
	f.IntVar(&o.Fixed, "fixed-hosts", 0, "`number` of nodes of that size and price that are always there, and fill first")
}

func (s *simulation) setHostSize(text string) error {
	var cpus, gib float64
	_, err := fmt.Sscanf(strings.ToLower(text), "%fcpu,%fgib\n", &cpus, &gib)
	isInRange := min(cpus, gib) >= 0.01 && max(cpus, gib) <= 1e6
	if err != nil || !isInRange {
		return fmt.Errorf("%q is not the CPUs and the memory of a machine, such as 4cpu,8GiB", text)
	}
	s.model.Hosts.CPUMillis, s.model.Hosts.MemoryMiB = int32(cpus*1000), int32(gib*1024)
	return nil
}

func isHostGroup(d *manifest.Document) bool {
	m, _ := d.Spec.(*pb.Group)
	return m.GetHostGroup() != nil
}

// addHostGroup adds a host group, and what the instances of the candidate's group need of a host.
func addHostGroup(c *simulate.Candidate, hosts *manifest.Document, namespace string, all []*manifest.Document) error {
	var converted simulate.Candidate
	if err := changeset.AddToCandidate(&converted, hosts); err != nil {
		return err
	}
	var m *pb.Configuration
	for _, d := range all {
		if spec, ok := d.Spec.(*pb.Configuration); ok && d.Name == c.Group.Configuration.ID && d.Namespace == namespace {
			m = spec
		}
	}
	switch provider := converted.Group.HostGroup.Provider; {
	case c.Hosts != nil:
		return errors.New("a candidate has at most one host group")
	case m == nil:
		return errors.New("the size of the instances on it is unknown: add the Configuration that their group names")
	case m.Provider != "" && m.Provider != provider:
		return fmt.Errorf("it has the hosts of provider %s, but the instances run on %s", provider, m.Provider)
	case m.CpuMillis < 0 || m.MemoryMib < 0:
		return fmt.Errorf("configuration %s has negative CPU or memory", c.Group.Configuration.ID)
	}
	settings, err := json.Marshal(m.ProviderConfig.AsMap())
	c.Hosts, c.Template = &converted.Group, autoscaling.Template{
		CPUMillis: m.CpuMillis, MemoryMiB: m.MemoryMib, HostSelector: m.HostSelector, ProviderConfig: settings,
	}
	return err
}

// withHostColumns extends the table of the results if one of them has a host group.
func withHostColumns(rows [][]string, results []simulate.Result) [][]string {
	if !slices.ContainsFunc(results, func(r simulate.Result) bool { return r.Hosts != nil }) {
		return rows
	}
	titles := []string{"HOST-HOURS", "WAITING", "BILL", "FIXED-HOSTS", "FIXED-BILL"}
	rows[0] = append(rows[0], titles...)
	for n, r := range results {
		cells := make([]string, len(titles))
		if h := r.Hosts; h != nil {
			cells = []string{
				fmt.Sprintf("%.1f", h.HostHours), numberText(h.WaitingMinutes) + "m", numberText(h.Bill),
				strconv.Itoa(h.FixedHosts), numberText(h.FixedBill),
			}
		}
		rows[n+1] = append(rows[n+1], cells...)
	}
	return rows
}
