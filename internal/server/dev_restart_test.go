package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// serveGroup creates a group of one simulated instance, and returns its name once the instance is in service.
func serveGroup(t *testing.T, c Config, id string) string {
	t.Helper()
	return serveGroupWith(t, c, id, &pb.Configuration{Provider: "sim"}, nil)
}

func serveGroupWith(t *testing.T, c Config, id string, template *pb.Configuration, check *pb.BusyCheck) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	const parent = "namespaces/default"
	conn := connect(t, c)
	_, err := pb.NewConfigurationServiceClient(conn).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: id, Configuration: template,
	})
	if err != nil {
		t.Fatal(err)
	}
	groups := pb.NewGroupServiceClient(conn)
	created, err := groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: id, Group: &pb.Group{
		MinSize: proto.Int32(1), MaxSize: proto.Int32(1), Configuration: &pb.Group_ConfigurationReference{Name: id},
		BusyCheck: check,
	}})
	if err != nil {
		t.Fatal(err)
	}
	await(t, ctx, "group "+id+" serves", func() bool {
		g, _ := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: created.Name})
		return g.GetCounts().GetInService() == 1
	})
	return created.Name
}

func TestDevNodeLaunchesSimulatedMachinesAfterARestart(t *testing.T) {
	c := dev(t)
	stop := run(t, c)
	serveGroup(t, c, "before")
	stop()
	run(t, c)
	serveGroup(t, c, "after")
}

// A start with --data-dir that forgets --docker is such a case.
func TestGroupIsNotReadyWithoutItsProvider(t *testing.T) {
	c := dev(t)
	stop := run(t, c)
	name := serveGroup(t, c, "web")
	stop()
	delete(c.Providers.Compute, "sim")
	run(t, c)
	e, err := pb.NewDecisionServiceClient(connect(t, c)).ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	doubts := e.Readiness.GetDoubts()
	if len(doubts) == 0 || !strings.Contains(doubts[0].Reason, "provider sim") {
		t.Errorf("the doubts are %v, want one that names the provider", doubts)
	}
	if overview := strings.Join(e.Overview, " "); !strings.Contains(overview, "sim is not in the node's settings") {
		t.Errorf("the overview does not name the provider: %s", overview)
	}
}
