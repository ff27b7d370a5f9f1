package v1_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// cloudGroup starts a node without authentication, whose provider sim is a cloud, with four instances in the group web.
func cloudGroup(t *testing.T) (*rpctest.Cluster, func(request, body string, texts ...string) string) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) {
		c.V1.Operations.Ownership.Clouds = map[string][]string{"sim": nil}
		c.V1.Operations.ProviderMetrics = map[string]control.ProviderMetrics{"sim": {Tolerated: []string{autoscaling.MetricCPU}}}
	})
	expect := restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=web", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=web", `{"maxSize": 4, "desiredCapacity": 4, "configuration": {"name": "web"}}`, "<200>")
	return c, expect
}

func TestCloudGroupHasACostAndEndsByPaidPeriod(t *testing.T) {
	const policy = `{"terminationPolicies": ["CLOSEST_TO_NEXT_INSTANCE_HOUR"]}`
	for period, victim := range map[time.Duration]int{0: 1, 24 * time.Hour: 2, 15 * time.Minute: 0} {
		c, expect := cloudGroup(t)
		expect("GET ~/groups/web", "", "<200>", `!"hourly"`)
		var ids []string
		c.Do(func(tx *fsm.Tx) error {
			reports.RecordProviderStore(tx, "sim", "project")
			reports.RecordCatalog(tx, "sim", autoscaling.Catalog{
				Currency: "EUR", BillingPeriod: period,
				Types: []autoscaling.MachineType{{Name: "s", HourlyPrice: 0.1}, {Name: "m", HourlyPrice: 0.2}},
			})
			reports.RecordOrphan(tx, autoscaling.Orphan{Provider: "sim", Instance: "i-1", MachineID: "7", InstanceType: "m"})
			instances := slices.Collect(tx.Instances(tx.GroupByID("default", "web").UID))
			for n, minutes := range []time.Duration{12, 110, 125} {
				i := *instances[n]
				i.MachineID, i.MachineCreateTime = string(i.ID), tx.Now().Add(-minutes*time.Minute)
				i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.InstanceType = []string{"s", "m", "l"}[n] })
				tx.PutInstance(&i)
				ids = append(ids, i.MachineID)
			}
			return nil
		})
		expect("GET ~/groups/web", "", `"hourly":0.3,`, `"currency":"EUR"`, `"unpricedMachines":1`)
		expect("GET ~/findings", "", "costs 0.2 EUR an hour", "remove-machine sim 7", "!attach")
		expect("PATCH ~/groups/web", policy, "<200>")
		expect("POST ~/groups/web:setDesiredCapacity", `{"desiredCapacity": 2}`,
			"paid period", ids[victim], "!"+ids[(victim+1)%3], "!"+ids[(victim+2)%3])
	}
}

func TestCloudGroupIsWarnedOfMetricsThatItLacks(t *testing.T) {
	const warning, cpu = "does not report cpu", `"metric": {"source": "provider", "name": "cpu_utilization"}`
	const zones = `"zones": [{"zone": "a", "network": "back"}]`
	_, expect := cloudGroup(t)
	expect("POST ~/groups?groupId=other", `{"maxSize": 1, `+zones+"}", "<200>", "!network of a zone")
	expect("POST ~/groups/other/rules?ruleId=cpu", `{"targetTracking": {"target": 50, `+cpu+"}}", "<200>", "!"+warning)
	expect("PATCH ~/groups/web", "{"+zones+"}", "<200>", "!network of a zone", "!"+warning)
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=hot", `{"comparison": "GREATER_THAN", "threshold": 80, `+cpu+"}",
		warning)
	expect("PATCH ~/configurations/web", `{"image": "v2"}`, warning)
	expect("POST ~/groups/web/rules?ruleId=cpu", `{"targetTracking": {"target": 50, `+cpu+"}}", warning)
	expect("PATCH ~/groups/other", `{"configuration": {"name": "web"}}`, warning)
}

func TestAMetricThatTheProviderLacksIsRefusedUnlessItIsStored(t *testing.T) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) {
		c.V1.Operations.Ownership.Clouds = map[string][]string{"sim": nil}
		c.V1.Operations.ProviderMetrics = map[string]control.ProviderMetrics{"sim": {Measured: []string{"cpu_utilization"}}}
	})
	const cpu, memory = `"metric": {"source": "provider", "name": "cpu_utilization"}`, `"metric": {"source": "provider", "name": "memory_utilization"}`
	const refusal = "of group web does not measure memory_utilization: use cpu_utilization, the balancer"
	alarm := func(metric string) string { return `{"comparison": "GREATER_THAN", "threshold": 80, ` + metric + "}" }
	rule := func(metric string) string { return `{"targetTracking": {"target": 50, ` + metric + "}}" }
	expect := restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=web", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=web", `{"maxSize": 4}`, "<200>")
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=stored", alarm(memory), "<200>")
	expect("POST ~/groups/web/rules?ruleId=stored", rule(memory), "<200>")
	expect("PATCH ~/groups/web", `{"configuration": {"name": "web"}}`, "<200>", "does not report memory")

	expect("POST ~/groups/web/alarmTasks?alarmTaskId=a", alarm(cpu), "<200>", "!does not report")
	expect("PATCH ~/groups/web/alarmTasks/a", alarm(memory), "<400>", refusal)
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=b", alarm(memory), "<400>", refusal)
	expect("POST ~/groups/web/rules?ruleId=b", rule(memory), "<400>", refusal)
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=c",
		alarm(`"metric": {"formula": "2 * m", "inputs": {"m": {"source": "provider", "name": "memory_utilization"}}}`), "<400>", refusal)

	expect("PATCH ~/groups/web/alarmTasks/stored", `{"threshold": 90}`, "<200>", "does not report memory")
	expect("PATCH ~/groups/web/rules/stored", `{"targetTracking": {"target": 70}}`, "<200>", "does not report memory")
	expect("PATCH ~/configurations/web", `{"image": "v2"}`, "<200>", "does not report memory", "!does not report cpu")
}

func TestANetworkWithoutACloudIsWarnedOf(t *testing.T) {
	expect := startWithDatabase(t)
	expect("PATCH ~/groups/db", `{"zones": [{"zone": "a", "network": "back"}]}`, "network of a zone")
}
