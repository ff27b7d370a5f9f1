package v1_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// rentMachines gives each of the new groups a machine, which costs 2 EUR for each started hour unless the group is "free".
func rentMachines(c *rpctest.Cluster, groups ...autoscaling.GroupPath) {
	c.Do(func(tx *fsm.Tx) error {
		reports.RecordProviderStore(tx, "sim", "project")
		reports.RecordCatalog(tx, "sim", autoscaling.Catalog{
			Currency: "EUR", BillingPeriod: time.Hour, Types: []autoscaling.MachineType{{Name: "default", HourlyPrice: 2}},
		})
		for _, path := range groups {
			namespace, id := path.Split()
			g := &autoscaling.Group{Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: namespace, ID: id}, State: autoscaling.GroupActive}
			tx.PutGroup(g)
			spec := &autoscaling.InstanceSpec{Group: g.UID, Provider: "sim", InstanceType: map[string]string{"free": "other"}[id]}
			tx.PutInstance(&autoscaling.Instance{
				InstanceSpec: spec, ID: tx.NewInstanceID(), State: autoscaling.InService, MachineID: id, MachineCreateTime: tx.Now(),
			})
		}
		return nil
	})
}

func TestCostsOverREST(t *testing.T) {
	c := rpctest.Start(t, 2) // at noon on November 21
	rentMachines(c, "default/web", "default/web-admin", "default/free")
	c.Now.Add((10*24*time.Hour + 30*time.Minute).Microseconds())
	expect := restChecker(t, c.Nodes[1])
	const query = "GET ~/costs:query?group="
	expect(query+"web", "", `"2026-12-01T00:00:00Z"`, `"instanceHours":12.5`, `"amount":26`, `"EUR"`, "!2026-11", "!web-admin")
	expect(query+"web&startTime=2026-10-01T00:00:00Z", "", `"2026-11-01T00:00:00Z"`, `"amount":455.99`, `"amount":26`, "!2026-10")
	expect(query+"web&period=DAY&startTime=2026-11-23T08:00:00Z&endTime=2026-11-24T00:00:00Z", "", `"amount":48`, "-23T00", "!-24T")
	expect(query+"free", "", `"unpricedHours":12.5`, "!amount")
	expect(query+"web&startTime=0001-01-01T00:00:00Z&endTime=9999-01-01T00:00:00Z", "", "400 days", `"amount":26`)
	expect(query+"web&startTime=2027-01-01T00:00:00Z", "", "<400>", "start_time")
	expect(query+"web&pageToken=%3F", "", "<400>", "page_token")
	expect(query+"Web", "", "<400>", "group")
	expect("GET /v1/namespaces/none/costs:query", "", "<404>")
}

func TestCostsHaveOnlyTheGroupsThatTheCallerMayView(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.Auth = rpc.Auth{Enabled: true, Cluster: "main"} })
	rentMachines(c, "default/db", "default/web", "shop/web")
	c.Now.Add(time.Hour.Microseconds())
	api := pb.NewCostServiceClient(c.Nodes[0].Server.Channel())
	for call, want := range map[[2]string]string{
		{"viewer@*", "-"}:                 "default/db default/web shop/web",
		{"viewer@*", "default"}:           "default/db default/web",
		{"viewer@shop", "-"}:              "shop/web",
		{"viewer@shop", "default"}:        "PermissionDenied",
		{"viewer@default/web", "default"}: "default/web",
	} {
		response, err := api.QueryCosts(granted(call[0]), &pb.QueryCostsRequest{Parent: "namespaces/" + call[1]})
		var got []string
		for _, row := range response.GetCosts() {
			got = append(got, strings.NewReplacer("namespaces/", "", "groups/", "").Replace(row.Group))
		}
		if err != nil {
			got = append(got, status.Code(err).String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v gets %v, want %s", call, got, want)
		}
	}
}

func TestPagesOfCostsHaveEachRowOnce(t *testing.T) {
	c := rpctest.Start(t, 1)
	var groups []autoscaling.GroupPath
	for n := range 60 {
		groups = append(groups, autoscaling.GroupPath(fmt.Sprint("default/g", n)))
	}
	rentMachines(c, groups...)
	request := &pb.QueryCostsRequest{Parent: "namespaces/-", Period: pb.QueryCostsRequest_DAY, StartTime: timestamppb.New(c.Nodes[0].Now().Std())}
	c.Now.Add((364 * 24 * time.Hour).Microseconds())
	seen, rows, pages := map[string]bool{}, 0, 0
	for ; pages == 0 || request.PageToken != ""; pages++ {
		page := rpctest.OK[*pb.QueryCostsResponse](t)(pb.NewCostServiceClient(c.Nodes[0].Conn).QueryCosts(t.Context(), request))
		for _, row := range page.Costs {
			seen[fmt.Sprint(row.Group, " ", row.StartTime.Seconds)] = true
			rows++
		}
		request.PageToken = page.NextPageToken
	}
	if len(seen) != 60*365 || rows != len(seen) || pages != 3 {
		t.Errorf("%d rows, of which %d differ, in %d pages", rows, len(seen), pages)
	}
}
