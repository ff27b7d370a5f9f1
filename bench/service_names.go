package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/client"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/providers/dockertest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const serviceNamesGoal = "SERVICE-NAMES"

// namesProviders takes a further line of settings, the endpoint and the address of two hosts, and the nodes' address. The
// pools of node n1 are on the ports 7101 and 7201.
const namesProviders = `
providers:
  compute:
    sim: {type: sim, directory: {{.Shared}}/sim}
    containers:
      type: docker
      pull: never
      %s
      hosts:
        h1: {zone: near, endpoint: %q, address: %s}
        h2: {zone: far, endpoint: %q, address: %s}
  balancer:
    edge:
      type: builtin
      pools:
        near: {listen: "%[6]s:710{{slice .ID 1}}", mode: tcp}
        far: {listen: "%[6]s:720{{slice .ID 1}}", mode: tcp}
`

// nodesAddress returns the address at which the host of that number sees the nodes.
func nodesAddress(host int) string { return fmt.Sprintf("198.19.%d.1", host) }

// namesTestbed has a Redis server on each of two hosts. Each is a group, a service name and a pool, called "near" and
// "far". The group "client" runs beside "near".
type namesTestbed struct {
	webTestbed
	host *dockertest.Host // of the client
}

// measureServiceNames measures Redis queries through a service name, in turn with those through a node's tcp pool, and
// the memory of the relays. Like measureWakeContainer, it runs only if it is named.
func measureServiceNames(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[serviceNamesGoal] {
		return nil
	}
	return withNamesTestbed(ctx, o, dir, 1, "", func(t *namesTestbed) error {
		return errors.Join(
			t.compare(ctx, o, r, "near", "7101", "Redis query through a name to the same host, beside a pool"),
			t.compare(ctx, o, r, "far", "7201", "Redis query through a name to another host, beside a pool"),
			t.measureRelays(ctx, r),
		)
	})
}

// withNamesTestbed calls use with a testbed whose hosts have the numbers first and first+1. setting is a line for their provider.
func withNamesTestbed(ctx context.Context, o options, dir string, first int, setting string, use func(*namesTestbed) error) error {
	var hosts []*dockertest.Host
	for _, number := range []int{first, first + 1} {
		h, err := dockertest.StartHost(ctx, number)
		if err != nil {
			return err
		}
		defer h.Close()
		err = dockertest.ImportInstalled(ctx, h.Client, "redis", "/usr/bin/redis-server", "/usr/bin/redis-benchmark")
		if err := errors.Join(err, dockertest.ImportRelay(ctx, h.Client)); err != nil {
			return err
		}
		hosts = append(hosts, h)
	}
	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0); err != nil { // of the run's own network
		return err
	}
	o.providers = fmt.Sprintf(namesProviders, setting,
		hosts[0].Endpoint(), hosts[0].Address, hosts[1].Endpoint(), hosts[1].Address, nodesAddress(first))
	cluster, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	t := &namesTestbed{webTestbed{testbed: cluster}, hosts[0]}
	defer t.close(ctx)
	if err := t.launch(ctx); err != nil {
		return err
	}
	return use(t)
}

func (t *namesTestbed) launch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	if _, err := pb.NewConfigurationServiceClient(t.conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
		Parent: parent, ConfigurationId: "redis", Configuration: &pb.Configuration{
			Provider: "containers", Image: "redis", Ports: []int32{6379},
			Command: []string{"redis-server", "--protected-mode", "no", "--save", ""},
		},
	}); err != nil {
		return err
	}
	for _, id := range []string{"near", "far", "client"} {
		g := &pb.Group{
			MinSize: proto.Int32(1), MaxSize: proto.Int32(1), Zones: []*pb.Group_Zone{{Zone: "near"}},
			Configuration: &pb.Group_ConfigurationReference{Name: "redis"},
		}
		if id != "client" {
			g.Zones[0].Zone = id
			g.ServiceNames = []string{id}
			g.Balancers = []*pb.Group_Balancer{{Provider: "edge", Pool: id}}
		}
		t.created = append(t.created, id)
		if err := retryFor(ctx, func() error { // until the cluster is bootstrapped
			_, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: id, Group: g})
			return err
		}); err != nil {
			return err
		}
		if err := untilInService(ctx, t.groups, id, 1); err != nil {
			return err
		}
	}
	return nil
}

func (t *namesTestbed) compare(ctx context.Context, o options, r *report, name, poolPort, what string) error {
	var byName, byPool []float64
	for range 1 + o.repeat { // the first one warms up
		err := t.query(ctx, o.size(10_000), &byName, "-h", name)
		if err := errors.Join(err, t.query(ctx, o.size(10_000), &byPool, "-h", nodesAddress(1), "-p", poolPort)); err != nil {
			return err
		}
	}
	r.add(row{Goal: serviceNamesGoal, What: what, Unit: "µs", OurRuns: byName[1:], Peers: byPool[1:]})
	return nil
}

// query appends the mean time of a GET in µs. One client sends one after the other. flags are those of redis-benchmark.
func (t *namesTestbed) query(ctx context.Context, count int, runs *[]float64, flags ...string) error {
	found, err := t.host.Client.ContainerList(ctx, client.ContainerListOptions{
		Filters: client.Filters{}.Add("label", "as.group="+parent+"/groups/client"),
	})
	if err != nil || len(found.Items) != 1 {
		return errors.Join(err, errors.New("the group client has no single container"))
	}
	command := []string{"exec", found.Items[0].ID, "redis-benchmark", "-c", "1", "-n", strconv.Itoa(count), "-t", "get", "--csv"}
	output, err := t.docker(append(command, flags...)...)
	if err != nil {
		return err
	}
	var rate float64
	_, result, _ := strings.Cut(output, `"GET",`)
	if _, err := fmt.Sscanf(result, `"%f"`, &rate); err != nil {
		return fmt.Errorf("read %q: %w", output, err)
	}
	*runs = append(*runs, 1e6/rate)
	return nil
}

// measureRelays counts the memory that a further relay costs. All relays of a host share the pages of the program.
func (t *namesTestbed) measureRelays(ctx context.Context, r *report) error {
	relays, err := t.host.Client.ContainerList(ctx, client.ContainerListOptions{
		Filters: client.Filters{}.Add("label", "as.relay"),
	})
	if err != nil {
		return err
	}
	own := row{Goal: serviceNamesGoal, What: "memory of a relay", Unit: "MiB"}
	for _, c := range relays.Items {
		output, err := t.docker("exec", c.ID, "sh", "-c",
			"for p in $(pidof haproxy); do grep Pss_Anon /proc/$p/smaps_rollup; done | awk '{n += $2} END {print n}'")
		if err != nil {
			return err
		}
		kib, err := strconv.ParseFloat(strings.TrimSpace(output), 64)
		if err != nil {
			return err
		}
		own.OurRuns = append(own.OurRuns, kib/1024)
	}
	r.add(own)
	return nil
}

func (t *namesTestbed) docker(args ...string) (string, error) {
	output, err := t.host.Command(append([]string{"docker", "-H", t.host.Endpoint()}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("docker %s: %w: %s", strings.Join(args, " "), err, output)
	}
	return string(output), nil
}
