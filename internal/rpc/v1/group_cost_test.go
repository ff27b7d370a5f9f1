package v1_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/reports"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// cloudGroup starts a node without authentication, whose provider sim is a cloud, with four instances in the group web.
func cloudGroup(t *testing.T) (*rpctest.Cluster, func(request, body string, texts ...string) string) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) {
		c.V1.Operations.Ownership.Clouds = map[string][]string{"sim": nil}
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

func TestCloudThatMeasuresCPUIsWarnedOnlyOfOtherMetrics(t *testing.T) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) {
		c.V1.Operations.Ownership.Clouds = map[string][]string{"sim": nil}
		c.V1.CloudsWithCPU = map[string]bool{"sim": true}
	})
	const alarm = `{"comparison": "GREATER_THAN", "threshold": 80, "metric": {"source": "provider", "name": `
	expect := restChecker(t, c.Nodes[0])
	expect("POST ~/configurations?configurationId=web", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=web", `{"maxSize": 4, "configuration": {"name": "web"}}`, "<200>")
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=a", alarm+`"cpu_utilization"}}`, "<200>", "!does not report")
	expect("POST ~/groups/web/alarmTasks?alarmTaskId=b", alarm+`"memory_utilization"}}`, "does not report memory")
	expect("PATCH ~/configurations/web", `{"image": "v2"}`, "does not report memory", "!does not report cpu")
}

func TestANetworkWithoutACloudIsWarnedOf(t *testing.T) {
	expect := startWithDatabase(t)
	expect("PATCH ~/groups/db", `{"zones": [{"zone": "a", "network": "back"}]}`, "network of a zone")
}
