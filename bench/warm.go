package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const warmGoal = "WARM"

// webProviders takes the settings of the compute provider.
const webProviders = `
providers:
  compute:
    sim: {type: sim, directory: {{.Shared}}/sim}
    web: %s
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http, health-check: {http: /healthz}}}}
`

const processProvider = `{type: process, directory: "{{.Shared}}/instances"}`

// webTestbed is a cluster whose groups run examples/webapp behind the built-in balancer.
type webTestbed struct {
	*testbed
	created []string // groups
}

// openWebTestbed starts a cluster with the configuration "web". The caller must close it.
func openWebTestbed(ctx context.Context, o options, dir, provider string, c *pb.Configuration) (*webTestbed, error) {
	o.providers = fmt.Sprintf(webProviders, provider)
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return nil, err
	}
	c.Provider, c.Ports = "web", []int32{8080}
	if _, err := pb.NewConfigurationServiceClient(t.conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: "web", Configuration: c,
	}); err != nil {
		t.close()
		return nil, err
	}
	return &webTestbed{testbed: t}, nil
}

// openProcesses is openWebTestbed for processes that listen after the delay.
func openProcesses(ctx context.Context, o options, dir string, delay time.Duration) (*webTestbed, error) {
	program, err := filepath.Abs(o.webapp)
	if err != nil {
		return nil, err
	}
	return openWebTestbed(ctx, o, dir, processProvider, &pb.Configuration{
		Command: []string{program}, Env: map[string]string{"WORK": "0s", "START_DELAY": delay.String()},
	})
}

// create creates a group without instances in service.
func (t *webTestbed) create(ctx context.Context, id string, g *pb.Group) error {
	g.MinSize, g.DefaultCooldown = proto.Int32(0), durationpb.New(0)
	g.Configuration = &pb.Group_ConfigurationReference{Name: "web"}
	g.Balancers = []*pb.Group_Balancer{{Provider: "edge", Pool: "web"}}
	t.created = append(t.created, id)
	return retryFor(ctx, func() error { // until the cluster is bootstrapped
		_, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: id, Group: g})
		return err
	})
}

// deleteGroups returns when the instances have ended.
func (t *webTestbed) deleteGroups(ctx context.Context) {
	for _, id := range t.created {
		deleteGroup(ctx, t.groups, parent+"/groups/"+id)
	}
	t.created = nil
}

func (t *webTestbed) close(ctx context.Context) {
	t.deleteGroups(ctx)
	t.testbed.close()
}

func (t *webTestbed) setDesired(ctx context.Context, id string, desired int32) error {
	_, err := t.groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{
		Name: parent + "/groups/" + id, DesiredCapacity: &desired,
	})
	return err
}

// timeFromZero waits until the group has only that many parked instances. It then appends the time of do, in ms.
func (t *webTestbed) timeFromZero(
	ctx context.Context, id string, parked int32, runs *[]float64, do func(context.Context) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := untilCounts(ctx, t.groups, id, func(c *pb.Group_Counts) bool {
		return c.GetWarmed() == parked && c.GetTotal() == parked
	}); err != nil {
		return fmt.Errorf("%s does not get %d parked instances and no others: %w", id, parked, err)
	}
	start := time.Now()
	err := do(ctx)
	*runs = append(*runs, milliseconds(time.Since(start)))
	return err
}

// scaleOut returns a function that sets desired to 1 and returns when an instance is in service.
func (t *webTestbed) scaleOut(id string) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := t.setDesired(ctx, id, 1); err != nil {
			return err
		}
		return untilCounts(ctx, t.groups, id, func(c *pb.Group_Counts) bool { return c.GetInService() > 0 })
	}
}

// requestTo returns a function that sends a request to the node's balancer, on a new connection.
func requestTo(n *nodes.Node) func(context.Context) error {
	return func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Balancer+"/", nil)
		if err != nil {
			return err
		}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s responded %s: %s", n.ID, response.Status, body)
		}
		return err
	}
}

// measureWarm measures a scale-out from a warm pool beside a launch, for a program that needs 2 s to start.
func measureWarm(ctx context.Context, o options, dir string, r *report) error {
	t, err := openProcesses(ctx, o, dir, 2*time.Second)
	if err != nil {
		return err
	}
	defer t.close(ctx)
	x := row{Goal: warmGoal, What: "scale-out from a warm pool, beside a launch that takes 2 s", Unit: "ms"}
	sides := []struct {
		id     string
		parked int32
		runs   *[]float64
	}{{"cold", 0, &x.Peers}, {"warm", 1, &x.OurRuns}}
	for _, s := range sides {
		if err := t.create(ctx, s.id, &pb.Group{MaxSize: proto.Int32(2), WarmPool: &pb.WarmPool{Size: s.parked}}); err != nil {
			return err
		}
	}
	for range o.repeat {
		for _, s := range sides {
			if err := t.timeFromZero(ctx, s.id, s.parked, s.runs, t.scaleOut(s.id)); err != nil {
				return err
			}
			if err := t.setDesired(ctx, s.id, 0); err != nil {
				return err
			}
		}
	}
	r.add(x)
	return nil
}
