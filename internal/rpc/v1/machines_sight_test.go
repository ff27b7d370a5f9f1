package v1_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// rent gives the nth instance of web a machine at the provider old, which is not in the node's settings.
func rent(c *rpctest.Cluster, n int, machineID string) {
	c.Do(func(tx *fsm.Tx) error {
		reports.RecordProviderStore(tx, "old", "project")
		reports.RecordCatalog(tx, "old", autoscaling.Catalog{
			Currency: "EUR", Types: []autoscaling.MachineType{{Name: autoscaling.DefaultMachineType, HourlyPrice: 0.1}},
		})
		i := *slices.Collect(tx.Instances(tx.GroupByID("default", "web").UID))[n]
		i.MachineID = machineID
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Provider = "old" })
		tx.PutInstance(&i)
		return nil
	})
}

func TestTheMachinesOfARemovedProviderStayInSightThroughARestore(t *testing.T) {
	c, expect := cloudGroup(t)
	rent(c, 0, "17")
	expect("GET ~/findings", "", "PROVIDER_REMOVED", "old has 1 machine, for 0.1 EUR an hour: 17")
	file := rpctest.OK[[]byte](t)(save(t, c.Nodes[0], pb.Consistency_CONSISTENCY_UNSPECIFIED))
	rent(c, 1, "18")
	const both = "old has 2 machines, for 0.2 EUR an hour: 17, 18"

	rpctest.OK[*pb.ClusterStatus](t)(restoreFile(t, c.Nodes[0], file))
	expect("GET ~/findings", "", both, "!UNRECORDED_MACHINE")
	cluster := pb.NewClusterServiceClient(c.Nodes[0].Conn)
	for _, dry := range []bool{true, false} {
		status, err := cluster.ConfirmRestore(t.Context(),
			&pb.ConfirmRestoreRequest{Machines: pb.ConfirmRestoreRequest_ABANDON, ValidateOnly: dry})
		if got := fmt.Sprint(status.GetWarnings()); err != nil || !strings.Contains(got, both) {
			t.Errorf("dry run %t: warnings %s, error %v", dry, got, err)
		}
	}
	expect("GET ~/findings", "", both, "remove-machine old 17", "remove-machine old 18")

	var header metadata.MD
	rpctest.OK[*pb.ForgetMachinesResponse](t)(
		cluster.ForgetMachines(t.Context(), &pb.ForgetMachinesRequest{Provider: "old"}, grpc.Header(&header)))
	if got := fmt.Sprint(header[rpc.HeaderWarning]); !strings.Contains(got, both) {
		t.Errorf("forgotten with the warnings %s", got)
	}
	expect("GET ~/findings", "", "!PROVIDER_REMOVED", "!UNRECORDED_MACHINE")
}

func TestTheFirstSSHKeyIsCreatedAlthoughSimulatedHostsHaveJoined(t *testing.T) {
	c := rpctest.Start(t, 1, func(c *rpctest.Config) { c.V1.Keys = setMasterKeys(t, new(secret.Keyring), secret.NewKey()) })
	c.Do(func(tx *fsm.Tx) error {
		added := autoscaling.AddedHost{Address: "127.0.0.2", SSHAddress: "simulated:22"}
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "i-1", Added: added})
		return nil
	})
	restChecker(t, c.Nodes[0])("POST /v1/hosts:ensureSshKey", "{}", "<200>", "ssh-ed25519")
}
