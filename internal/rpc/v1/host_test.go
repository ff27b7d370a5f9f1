package v1_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestHostsAreCordonedDrainedAndForgotten(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	api := pb.NewHostServiceClient(c.Nodes[1].Conn) // which forwards
	ctx := context.Background()
	protected := autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{Provider: "sim", CPUMillis: 250, MemoryMiB: 64},
		ID:           "i-00000000000000009", State: autoscaling.InService, Host: "h1", Protected: true, Served: true,
	}
	c.AddHosts()
	c.Do(func(tx *fsm.Tx) error {
		protected.Group, protected.CreateTime = tx.GroupByID("default", "web").UID, tx.Now()
		tx.PutInstance(&protected)
		return nil
	})
	const h1, h2 = "hosts/sim/h1", "hosts/sim/h2"
	host := rpctest.OK[*pb.Host](t)
	if h := host(api.GetHost(ctx, &pb.GetHostRequest{Name: h1})); !h.GetSchedulable() || h.GetState() != pb.Host_READY ||
		!proto.Equal(h.GetAllocated(), &pb.Host_Resources{CpuMillis: 250, MemoryMib: 64, Instances: 1}) || h.GetCapacity().GetCpuMillis() != 1000 {
		t.Errorf("%v", h)
	}
	if h := host(api.CordonHost(ctx, &pb.CordonHostRequest{Name: h1, ValidateOnly: true})); h.GetSchedulable() {
		t.Errorf("a dry run returned %v", h)
	}
	if h := host(api.GetHost(ctx, &pb.GetHostRequest{Name: h1})); !h.GetSchedulable() {
		t.Error("a dry run cordoned the host")
	}
	if h := host(api.CordonHost(ctx, &pb.CordonHostRequest{Name: h1})); h.GetSchedulable() || h.GetDrain() != nil {
		t.Errorf("cordoned: %v", h)
	}
	reboot := host(api.DrainHost(ctx, &pb.DrainHostRequest{Name: h1, ForReboot: true, ValidateOnly: true})).GetDrain()
	if !reboot.GetForReboot() || !reboot.GetReadyForReboot() || !strings.HasSuffix(strings.Join(reboot.GetStaying(), ""), "is protected.") {
		t.Errorf("for a reboot: %v", reboot)
	}
	drain := &pb.DrainHostRequest{Name: h1, Reason: "new disk", RequestId: "once"}
	drained := host(api.DrainHost(ctx, drain))
	if b := drained.GetDrain().GetBlockers(); drained.GetDrain().GetReason() != "new disk" || len(b) != 1 || !strings.Contains(b[0], "stays: it is protected; end its protection (`asctl instance unprotect web/") {
		t.Errorf("drained: %v", drained)
	}
	if again := host(api.DrainHost(ctx, drain)); !proto.Equal(again, drained) {
		t.Errorf("repeated: %v", again)
	}
	c.Do(func(tx *fsm.Tx) error { // one whose replacement is starting stays for no other reason
		leaving := protected
		leaving.ID, leaving.Protected = "i-00000000000000008", false
		tx.PutInstance(&leaving)
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: leaving.Group},
			ID:           "i-00000000000000007", State: autoscaling.Pending, Step: autoscaling.StepStart, Replaces: leaving.ID, CreateTime: tx.Now(),
		})
		return nil
	})
	if h := host(api.GetHost(ctx, &pb.GetHostRequest{Name: h1})); len(h.GetDrain().GetBlockers()) != 1 || h.GetAllocated().GetInstances() != 2 {
		t.Errorf("with a replacement: %v", h)
	}
	deadline := timestamppb.New(time.Now().Add(time.Hour).Truncate(time.Millisecond))
	if h := host(api.DrainHost(ctx, &pb.DrainHostRequest{Name: h1, Deadline: deadline})); !proto.Equal(h.GetDrain().GetDeadline(), deadline) {
		t.Errorf("drained until %v: %v", deadline, h)
	}
	if h := host(api.CancelHostDrain(ctx, &pb.CancelHostDrainRequest{Name: h1})); h.GetDrain() != nil || h.GetSchedulable() {
		t.Errorf("no longer drained: %v", h)
	}
	_, err := api.CancelHostDrain(ctx, &pb.CancelHostDrainRequest{Name: h1})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.WrongState)
	if h := host(api.UncordonHost(ctx, &pb.UncordonHostRequest{Name: h1})); !h.GetSchedulable() {
		t.Errorf("uncordoned: %v", h)
	}
	_, err = api.ForgetHost(ctx, &pb.ForgetHostRequest{Name: h1})
	rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.WrongState)
	if h := host(api.ForgetHost(ctx, &pb.ForgetHostRequest{Name: h2})); h.GetState() != pb.Host_UNKNOWN {
		t.Errorf("forgotten: %v", h)
	}
	_, err = api.GetHost(ctx, &pb.GetHostRequest{Name: h2})
	st := rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
	if d := rpctest.Detail[*errdetails.ResourceInfo](t, st); d.GetResourceType() != "autoscaling/hosts" {
		t.Error(d)
	}
}

func TestHostsAreUpdatedFieldByField(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	c.AddHosts()
	api := pb.NewHostServiceClient(c.Nodes[1].Conn)
	ctx := context.Background()
	host := rpctest.OK[*pb.Host](t)
	const h1 = "hosts/sim/h1"
	h := host(api.UpdateHost(ctx, &pb.UpdateHostRequest{Host: &pb.Host{
		Name: h1, Labels: map[string]string{"disk": "ssd"}, Reserved: &pb.Host_Reserved{CpuMillis: 400},
	}}))
	if h.GetLabels()["disk"] != "ssd" || h.GetAllocatable().GetCpuMillis() != 600 || h.GetCapacity().GetCpuMillis() != 1000 {
		t.Errorf("%v", h)
	}
	more := host(api.UpdateHost(ctx, &pb.UpdateHostRequest{
		Host:       &pb.Host{Name: h1, Overcommit: &pb.Host_Overcommit{Cpu: 2}, Etag: h.GetEtag()},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"overcommit.cpu"}},
	}))
	if more.GetLabels()["disk"] != "ssd" || more.GetAllocatable().GetCpuMillis() != 1600 {
		t.Errorf("%v", more)
	}
	_, err := api.UpdateHost(ctx, &pb.UpdateHostRequest{Host: &pb.Host{Name: h1, Labels: map[string]string{"disk": "hdd"}, Etag: h.GetEtag()}})
	rpctest.WantError(t, err, codes.Aborted, autoscaling.EtagMismatch)
	_, err = api.UpdateHost(ctx, &pb.UpdateHostRequest{Host: &pb.Host{Name: "hosts/sim/h9", Labels: map[string]string{"disk": "hdd"}}})
	rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
	_, err = api.UpdateHost(ctx, &pb.UpdateHostRequest{Host: &pb.Host{Name: h1, Overcommit: &pb.Host_Overcommit{Cpu: -1}}})
	rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
}

func TestOfferingsSayHowManyMoreInstancesFit(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	conn := c.Nodes[0].Conn
	ctx := context.Background()
	const small = "namespaces/default/configurations/small"
	rpctest.OK[*pb.Configuration](t)(pb.NewConfigurationServiceClient(conn).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: "namespaces/default", ConfigurationId: "small", Configuration: &pb.Configuration{Provider: "sim", CpuMillis: 300},
	}))
	list := func() []*pb.Offering {
		t.Helper()
		return rpctest.OK[*pb.ListOfferingsResponse](t)(pb.NewHostServiceClient(conn).ListOfferings(ctx, &pb.ListOfferingsRequest{Parent: small})).GetOfferings()
	}
	if all := list(); len(all) != 1 || all[0].Instances != nil || all[0].GetHost() != "" {
		t.Errorf("without hosts: %v", all)
	}
	c.AddHosts()
	all := list()
	if len(all) != 2 || all[0].GetInstances() != 3 || all[1].GetInstances() != 0 || all[1].GetObstacle() != "the provider no longer reports host h2" {
		t.Errorf("%v", all)
	}
}
