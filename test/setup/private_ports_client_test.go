package setup_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/test/rig"
)

// The ways by which a stranger may try to reach the Redis of production.
const (
	fromMachine          = "from another machine, at the published port"
	fromMachineDirectly  = "from another machine, at a container's address"
	fromSameHost         = "from staging on the same host, at the published port"
	fromSameHostDirectly = "from staging on the same host, at a container's address"
	fromOtherHost        = "from staging on another host, at the published port"
)

var allWays = []string{fromMachine, fromMachineDirectly, fromSameHost, fromSameHostDirectly, fromOtherHost}

// hostSurvey prints a line for each client of staging, and for each address of production's Redis and of its relay.
const hostSurvey = `inspect() { format=$1; shift; docker ps -q "$@" | xargs -r docker inspect -f "$format"; }
	own='{{range .NetworkSettings.Networks}}{{if .IPAddress}}own {{.IPAddress}}:6379{{println}}{{end}}{{end}}'
	inspect 'client {{.State.Pid}}' -f label=as.group=namespaces/staging/groups/client
	inspect "$own"'{{range .NetworkSettings.Ports}}{{range .}}published {{.HostIp}}:{{.HostPort}}{{println}}{{end}}{{end}}' \
		-f label=as.group=namespaces/production/groups/redis
	inspect "$own" -f label=as.relay=redis -f label=as.namespace=production`

// attempt is a connection that a stranger tries.
type attempt struct {
	way, address string
	// within runs a function in the stranger's network.
	within func(func() error) error
}

// strangers try each way ten times a second.
type strangers struct {
	mu       sync.Mutex
	attempts []attempt
	tried    map[string]int
	// admitted has the first success of each way.
	admitted map[string]string
}

// startStrangers follows the containers of the nodes until the test ends. Your computer routes the containers' addresses
// to the first node.
func (s *site) startStrangers() *strangers {
	s.on(s.You, `ip route replace 10.213.0.0/16 via "$1"`, s.nodes[0].Address)
	all := &strangers{tried: map[string]int{}, admitted: map[string]string{}}
	ctx := s.Context()
	hosts := slices.Clone(s.nodes)
	all.attempts = s.findAttempts(ctx, hosts)
	var running sync.WaitGroup
	s.Cleanup(running.Wait)
	running.Go(func() {
		for ctx.Err() == nil {
			found := s.findAttempts(ctx, hosts)
			all.mu.Lock()
			all.attempts = found
			all.mu.Unlock()
			time.Sleep(time.Second)
		}
	})
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			all.mu.Lock()
			for _, a := range all.attempts {
				running.Go(func() { all.try(a) })
			}
			all.mu.Unlock()
		}
	})
	return all
}

func (s *site) findAttempts(ctx context.Context, hosts []*rig.Machine) (attempts []attempt) {
	surveys := map[*rig.Machine]map[string][]string{}
	for _, host := range hosts {
		output, _ := host.Command(ctx, hostSurvey).Output() // a container may end meanwhile, or the host
		surveys[host] = map[string][]string{}
		for line := range strings.Lines(string(output)) {
			kind, value, _ := strings.Cut(strings.TrimSpace(line), " ")
			surveys[host][kind] = append(surveys[host][kind], value)
		}
	}
	add := func(way string, within func(func() error) error, addresses []string) {
		for _, address := range addresses {
			attempts = append(attempts, attempt{way, address, within})
		}
	}
	add(fromMachineDirectly, s.You.InNetwork, surveys[hosts[0]]["own"])
	for _, host := range hosts {
		add(fromMachine, s.You.InNetwork, surveys[host]["published"])
		for _, pid := range surveys[host]["client"] {
			client := func(f func() error) error { return host.InNetworkOf(pid, f) }
			add(fromSameHostDirectly, client, surveys[host]["own"])
			for _, target := range hosts {
				way := fromOtherHost
				if target == host {
					way = fromSameHost
				}
				add(way, client, surveys[target]["published"])
			}
		}
	}
	return attempts
}

func (all *strangers) try(a attempt) {
	_ = a.within(func() error { // it fails if the client has ended, and the attempt then does not count
		conn, err := net.DialTimeout("tcp", a.address, 300*time.Millisecond)
		all.mu.Lock()
		defer all.mu.Unlock()
		all.tried[a.way]++
		if err != nil {
			return nil
		}
		if all.admitted[a.way] == "" {
			all.admitted[a.way] = a.address + " at " + time.Now().Format(time.StampMilli)
		}
		return conn.Close()
	})
}

// results waits until each way has been tried for another second, and returns those that have ever led to a connection.
func (all *strangers) results(s *site) map[string]string {
	s.Helper()
	counts := func() map[string]int {
		all.mu.Lock()
		defer all.mu.Unlock()
		return maps.Clone(all.tried)
	}
	before := counts()
	s.must(rig.Retry(s.Context(), func() error {
		for _, way := range allWays {
			if counts()[way] < before[way]+10 {
				return fmt.Errorf("nobody tries it %s", way)
			}
		}
		return nil
	}))
	all.mu.Lock()
	defer all.mu.Unlock()
	s.Logf("attempts: %v; admitted: %v", all.tried, all.admitted)
	return maps.Clone(all.admitted)
}

func (all *strangers) wantRefused(s *site) {
	s.Helper()
	for way, first := range all.results(s) {
		s.Errorf("a connection was made %s: %s", way, first)
	}
}

// wantAdmitted shows that the strangers would notice an open port.
func (all *strangers) wantAdmitted(s *site) {
	s.Helper()
	admitted := all.results(s)
	for _, way := range []string{fromMachine, fromMachineDirectly, fromSameHost, fromOtherHost} { // Docker closes the fifth
		if admitted[way] == "" {
			s.Errorf("no connection was made %s", way)
		}
	}
}
