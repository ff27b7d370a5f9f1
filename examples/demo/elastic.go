package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/lxdtest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const (
	hostGroupName = namespace + "/groups/hosts"
	hourlyPrice   = 0.36 // of a host, in EUR
)

// elasticProviders are a fixed host for two containers, and LXD as a cloud that bills by the second.
const elasticProviders = `
providers:
  compute:
    containers:
      type: docker
      pull: never
      hosts: {fixed: {zone: default, endpoint: "%s", address: %s, instances: 2}}
    cloud: {type: incus, url: "%s", prices: {default: %g}, currency: EUR, billing-period: 1s}
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
`

func runElastic(ctx context.Context, binary, dir string) error {
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		return fmt.Errorf("ip link set lo up: %w: %s", err, out)
	}
	fmt.Println("starting a host with Docker, and LXD as the cloud")
	webapp := filepath.Join(filepath.Dir(binary), "as-webapp")
	fixed, err := startEngine(ctx, 1, webapp)
	if err != nil {
		return err
	}
	defer fixed.Close()
	cloud, err := lxdtest.Start(ctx, 2)
	if err != nil {
		return err
	}
	defer cloud.Close()
	archive, err := dockertest.Archive(webapp)
	if err != nil {
		return err
	}
	if err := cloud.Share("/srv/webapp.tar", archive); err != nil {
		return err
	}
	cluster, err := nodes.New(nodes.Options{
		Binary: binary, Dir: filepath.Join(dir, "nodes"), Detached: true,
		Providers: fmt.Sprintf(elasticProviders, fixed.Endpoint(), fixed.Address, cloud.URL(), hourlyPrice),
	})
	if err != nil {
		return err
	}
	return withCluster(ctx, cluster, func() error {
		return story(ctx, cluster, "examples/elastic.yaml", func(ctx context.Context, t *teller) error {
			if err := t.tellOfElasticHosts(ctx); err != nil {
				return errors.Join(err, asctl(ctx, cluster, "explain", "group", "hosts", "--verbose"))
			}
			return errors.Join(t.summary(ctx), t.printBill(ctx, cloud))
		})
	})
}

// tellOfElasticHosts raises the load in two steps, each of which needs a host, and lowers it again.
func (t *teller) tellOfElasticHosts(ctx context.Context) error {
	const timeout = 3 * time.Minute
	t.observer.hasHostGroup = true
	t.load = newLoad("http://" + t.cluster.Followers(t.killed)[0].Balancer + "/")
	t.screen.say("two containers fill the fixed host")
	if err := t.until(ctx, timeout, inService(2)); err != nil {
		return err
	}
	endQuiet := t.loading(ctx, quietRate)
	defer endQuiet()

	const firstStep = 25
	t.screen.say("%d requests/s: further containers fit nowhere, so a host is rented", quietRate+firstStep)
	endBusy := t.loading(ctx, firstStep)
	defer endBusy()
	if err := t.until(ctx, timeout, serving(3)); err != nil {
		return err
	}

	t.screen.say("%d requests/s: six containers need a second one", quietRate+busyRate)
	endPeak := t.loading(ctx, busyRate-firstStep)
	defer endPeak()
	if err := t.until(ctx, timeout, func(p picture) bool { return p.hosts.GetDesiredCapacity() >= 2 }); err != nil {
		return err
	}
	if err := t.killLeader(ctx); err != nil {
		return err
	}
	if err := t.until(ctx, timeout, inService(6)); err != nil {
		return err
	}
	if err := errors.Join(asctl(ctx, t.cluster, "host", "list"), t.killed.Start()); err != nil {
		return err
	}

	t.screen.say("%d requests/s: the hosts empty and are given back; %s is back", quietRate, t.killed.ID)
	endPeak()
	endBusy()
	return t.until(ctx, timeout, func(p picture) bool { return inService(2)(p) && p.hosts.GetCounts().GetTotal() == 0 })
}

// printBill prices each host from its launch to its end. It fails if the cloud still has a machine.
func (t *teller) printBill(ctx context.Context, cloud *lxdtest.Server) error {
	var hosts *pb.ListInstancesResponse
	err := t.observer.each(func(conn *grpc.ClientConn) (err error) {
		request := &pb.ListInstancesRequest{Parent: hostGroupName, IncludeFinal: true}
		hosts, err = pb.NewInstanceServiceClient(conn).ListInstances(ctx, request)
		return err
	})
	if err != nil {
		return err
	}
	var paid time.Duration
	for _, host := range hosts.Instances {
		paid += host.UpdateTime.AsTime().Sub(host.CreateTime.AsTime()).Truncate(time.Second) + time.Second
	}
	left, err := cloud.Names()
	if err != nil {
		return err
	}
	fmt.Printf("hosts rented       %d\nleft in the cloud  %d\n", len(hosts.Instances), len(left))
	fmt.Printf("bill               %.4f EUR (%.0f host-seconds at %.2f EUR an hour)\n",
		paid.Hours()*hourlyPrice, paid.Seconds(), hourlyPrice)
	if len(left) > 0 {
		return fmt.Errorf("the cloud still has %v", left)
	}
	return nil
}

// describeHosts returns the screen's line about a host group.
func describeHosts(g *pb.Group) string {
	counts := g.GetCounts()
	return fmt.Sprintf("%d rented, %d booting, %d leaving, %.2f EUR/h",
		counts.GetInService(), counts.GetInitial()+counts.GetPending(), counts.GetTerminating(), g.GetCost().GetHourly())
}
