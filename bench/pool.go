package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const (
	poolGoal    = "POOL"
	targetMode  = "target"
	poolClients = 32
	targetPort  = "8080"
	answerBytes = 1024

	// targetsTimeout lets hundreds of processes start on a busy computer.
	targetsTimeout = 5 * time.Minute
)

// The configurations take the host and port to listen on and the address of the target. All proxies keep connections,
// check the target, add X-Forwarded-For and log no requests.
const (
	caddyfile = `{
	admin off
	auto_https off
}
http://:%[2]s {
	bind %[1]s
	reverse_proxy %[3]s {
		health_uri /
		health_interval 2s
	}
}
`
	haproxyConfig = `defaults
	mode http
	timeout connect 1s
	timeout client 1m
	timeout server 1m
listen web
	bind %[1]s:%[2]s
	option forwardfor
	option httpchk GET /
	server target %[3]s check inter 2s
`
)

// serveTarget is the instance behind the proxies.
func serveTarget() {
	answer := []byte(strings.Repeat("x", answerBytes))
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(answer) })
	panic(http.ListenAndServe(net.JoinHostPort(os.Getenv("AS_ADDRESS"), targetPort), handler))
}

// measurePool measures the CPU time that a node takes for a request to a pool, beside Caddy and HAProxy in front of the
// same instance, and beside --before. It needs both programs, so it runs only if it is named.
func measurePool(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[poolGoal] {
		return nil
	}
	ours, err := startPool(ctx, o.asserver, filepath.Join(dir, "ours"), nodes.DefaultProviders, 1)
	if err != nil {
		return err
	}
	defer ours.stop()
	sides, peers := []*series{ours.load}, []string{"Caddy", "HAProxy"}
	for _, peer := range []struct{ config, command string }{
		{caddyfile, "caddy run --adapter caddyfile --config"}, {haproxyConfig, "haproxy -db -f"},
	} {
		proxy, err := startProxy(dir, peer.config, strings.Fields(peer.command), ours.target)
		if err != nil {
			return err
		}
		defer proxy.stop()
		sides = append(sides, &series{do: getFrom(proxy.address), pids: []int{proxy.cmd.Process.Pid}})
	}
	ruledAddresses := strings.Replace(nodes.DefaultProviders, "127.77.", "127.69.", 1)
	ruled, err := startPool(ctx, o.asserver, filepath.Join(dir, "ruled"), ruledAddresses, 1)
	if err != nil {
		return err
	}
	defer ruled.stop()
	if err := ruled.addLatencyRule(ctx); err != nil {
		return err
	}
	if o.before != "" {
		otherAddresses := strings.Replace(nodes.DefaultProviders, "127.77.", "127.78.", 1)
		earlier, err := startPool(ctx, o.before, filepath.Join(dir, "before"), otherAddresses, 1)
		if err != nil {
			return err
		}
		defer earlier.stop()
		sides, peers = append(sides, earlier.load), append(peers, "the earlier server")
	}
	for _, side := range sides {
		if err := retryFor(ctx, func() error { return side.do(ctx, 0, 0) }); err != nil {
			return err
		}
	}
	if err := alternate(ctx, o, poolClients, append(sides, ruled.load)...); err != nil {
		return err
	}
	for i, peer := range peers {
		r.add(row{
			Goal: poolGoal, What: "CPU time for a request, beside " + peer, Unit: "µs",
			OurRuns: ours.load.cpu, Peers: sides[i+1].cpu,
		})
	}
	const what = "CPU time for a request with a latency rule, beside none (at most 1.10)"
	r.add(row{Goal: poolGoal, What: what, Unit: "µs", OurRuns: ruled.load.cpu, Peers: ours.load.cpu})
	return nil
}

// runningPool is a single node with instances in its pool.
type runningPool struct {
	load    *series
	target  string // the address of the first instance
	address string // of the pool
	api     string
	stop    func()
}

// addLatencyRule returns when the rule has learned a target, since the pool counts for it only from then on.
func (p *runningPool) addLatencyRule(ctx context.Context) error {
	conns, err := dial(p.api, 1)
	if err != nil {
		return err
	}
	defer closeAll(conns)
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	rules, latency := pb.NewRuleServiceClient(conns[0]), &pb.LatencyRule{Objective: durationpb.New(time.Second)}
	rule, err := rules.CreateRule(ctx, &pb.CreateRuleRequest{
		Parent: parent + "/groups/g0", RuleId: "fast", Rule: &pb.Rule{Kind: &pb.Rule_Latency{Latency: latency}},
	})
	for err == nil && rule.GetStatus().GetLearnedTarget() == 0 {
		closedLoop(ctx, 1, time.Second, p.load.do)
		rule, err = rules.GetRule(ctx, &pb.GetRuleRequest{Name: rule.Name})
	}
	return err
}

func startPool(ctx context.Context, binary, dir, providers string, targets int32) (*runningPool, error) {
	c, err := nodes.New(nodes.Options{Binary: binary, Dir: dir, Size: 1, Providers: providers, LogLevel: "warn"})
	if err != nil {
		return nil, err
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	node := c.Nodes[0]
	target, remove, err := launchTargets(ctx, node, targets)
	stop := func() {
		remove()
		c.Stop()
	}
	if err != nil {
		stop()
		return nil, err
	}
	load := &series{do: getFrom(node.Balancer), pids: []int{node.Pid()}}
	return &runningPool{load: load, target: target, address: node.Balancer, api: node.GRPC, stop: stop}, nil
}

// launchTargets fills the node's pool and returns the first instance's address. remove ends them, also after an error.
func launchTargets(ctx context.Context, node *nodes.Node, count int32) (address string, remove func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return "", func() {}, err
	}
	conns, err := dial(node.GRPC, 1)
	if err != nil {
		return "", func() {}, err
	}
	const name = parent + "/groups/g0"
	groups := pb.NewGroupServiceClient(conns[0])
	remove = func() {
		defer closeAll(conns)
		deleteGroup(ctx, groups, name)
	}
	err = retryFor(ctx, func() error {
		_, err := pb.NewConfigurationServiceClient(conns[0]).CreateConfiguration(ctx, &pb.CreateConfigurationRequest{
			Parent: parent, ConfigurationId: "target",
			Configuration: &pb.Configuration{Provider: "local", Command: []string{self, targetMode}, Ports: []int32{8080}},
		})
		return err
	})
	if err != nil {
		return "", remove, err
	}
	group := simGroup(count)
	group.Configuration.Name, group.MinSize, group.DesiredCapacity = "target", &count, &count
	group.Balancers = []*pb.Group_Balancer{{Provider: "edge", Pool: "web"}}
	if err := createGroups(ctx, conns[0], 1, group); err != nil {
		return "", remove, err
	}
	launching, cancel := context.WithTimeout(ctx, targetsTimeout)
	defer cancel()
	if err := untilInService(launching, groups, "g0", count); err != nil {
		return "", remove, err
	}
	list, err := pb.NewInstanceServiceClient(conns[0]).ListInstances(ctx, &pb.ListInstancesRequest{Parent: name})
	if err != nil {
		return "", remove, err
	}
	return net.JoinHostPort(list.Instances[0].Addresses[0], targetPort), remove, nil
}

// deleteGroup returns when the group is gone, even if ctx has ended: the nodes must run until its processes have ended.
func deleteGroup(ctx context.Context, groups pb.GroupServiceClient, name string) {
	ctx = context.WithoutCancel(ctx)
	if _, err := groups.DeleteGroup(ctx, &pb.DeleteGroupRequest{Name: name, Force: true}); err != nil {
		return // it was not created
	}
	_ = retryFor(ctx, func() error {
		if _, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: name}); err == nil {
			return os.ErrExist
		}
		return nil
	})
}

// runningProxy is a balancer that AS is compared with.
type runningProxy struct {
	address string
	cmd     *exec.Cmd
}

// startProxy runs the command with a configuration file as its last argument.
func startProxy(dir, config string, command []string, target string) (*runningProxy, error) {
	addresses, err := nodes.FreePorts(1)
	if err != nil {
		return nil, err
	}
	host, port, _ := strings.Cut(addresses[0], ":")
	file := filepath.Join(dir, command[0]+".conf")
	if err := os.WriteFile(file, fmt.Appendf(nil, config, host, port, target), 0o600); err != nil {
		return nil, err
	}
	cmd := exec.Command(command[0], append(command[1:], file)...)
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+dir, "XDG_DATA_HOME="+dir)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &runningProxy{address: addresses[0], cmd: cmd}, nil
}

func (p *runningProxy) stop() {
	_ = p.cmd.Process.Kill() // it may have ended
	_ = p.cmd.Wait()
}

// getFrom returns a call that fails unless it gets the target's whole answer.
func getFrom(address string) call {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: poolClients}, Timeout: 10 * time.Second}
	return func(context.Context, int, int) error {
		response, err := client.Get("http://" + address + "/")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		n, err := io.Copy(io.Discard, response.Body)
		if err == nil && (response.StatusCode != http.StatusOK || n != answerBytes) {
			return fmt.Errorf("%s responded %s with %d bytes", address, response.Status, n)
		}
		return err
	}
}

// retryFor repeats try until it succeeds, for at most half a minute.
func retryFor(ctx context.Context, try func() error) error {
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		if err := try(); err == nil || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}
