package setup_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/asctl/as/test/rig"
)

// startCounter increments a key through the relay of each host in turn until the test ends, and fails it if a value does
// not rise. The function that it returns waits for further values.
func (s *site) startCounter(relays *nameDialer) (awaitMore func(*site)) {
	logging.Disable()
	password := s.on(s.You, "cat "+clusterDirectory+"/redis-password")
	var clients []*redis.Client
	for n := range s.nodes {
		client := redis.NewClient(&redis.Options{
			Addr: "redis:6379", Password: password, Protocol: 2, MaxRetries: -1, DialerRetries: 1,
			ConnMaxLifetime: time.Duration(n) * 3 * time.Second, // the first stays with its server, the others find new ones
			Dialer:          func(ctx context.Context, _, _ string) (net.Conn, error) { return relays.dial(ctx, n) },
		})
		s.Cleanup(func() { client.Close() })
		clients = append(clients, client)
	}
	var replies atomic.Int64
	var counting sync.WaitGroup
	s.Cleanup(counting.Wait)
	counting.Go(func() {
		var last int64
		for n := 0; s.Context().Err() == nil; n++ {
			if value, err := clients[n%len(clients)].Incr(s.Context(), "counter").Result(); err == nil {
				if value <= last {
					s.Errorf("the counter is %d after %d", value, last)
				}
				last = value
				replies.Add(1)
			}
			time.Sleep(30 * time.Millisecond)
		}
	})
	return func(s *site) {
		s.Helper()
		want := replies.Load() + 10
		s.must(rig.Retry(s.Context(), func() error {
			if replies.Load() < want {
				return errors.New("the counter has stopped")
			}
			return nil
		}))
	}
}

// redisHost returns the index of the node that runs Redis.
func (s *site) redisHost() int {
	s.await(s.You, hostsOf("redis"), `^h\d$`)
	name := s.on(s.You, hostsOf("redis"))
	return slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Name == name })
}

func (s *site) counterNeverRepeats() {
	n := s.redisHost()
	host := "containers/" + s.nodes[n].Name
	s.you("asctl job run worker -- redis-cli -h redis incr counter", "NOAUTH")
	relays := s.newNameDialer("redis", "6379")
	awaitMore := s.startCounter(relays)
	awaitMore(s)
	s.step("deploy", func(s *site) {
		s.you(`sed -i 's/appendonly yes/&\\nmaxclients 500/' stack.yaml; ` + applyStack)
		s.you("asctl instance exec redis -- redis-cli config get maxclients", "\n500\n")
		awaitMore(s)
		s.await(s.You, explainWorkers, `missing key "rq:queue:default"`) // the metric source has found the new instance
	})
	s.step("drain", func(s *site) {
		defer s.unchanged(instancesOf("redis"), s.You)()
		s.exits("124", "asctl host drain --force --yes --wait --deadline $(date -u -d 5sec +%FT%TZ) "+host, "volume")
		awaitMore(s)
		s.you("asctl host uncordon " + host)
	})
	s.step("reboot", func(s *site) {
		rebooted, err := s.Reboot(s.Context(), n+1)
		s.must(err)
		s.nodes[n] = rebooted
		relays.replace(n, rebooted)
		awaitMore(s)
		s.await(s.You, hostsOf("redis"), "^"+rebooted.Name+"$")
		s.await(s.You, getShop, "^v2$")
	})
}

func (s *site) redisStartsElsewhere() {
	host := s.nodes[s.redisHost()]
	host.PowerOff()
	s.await(s.You, listHosts, host.Name+" UNREACHABLE")
	s.you("asctl host lost --fenced --yes containers/" + host.Name)
	s.await(s.You, explainWorkers, "has the service name redis, but no ready instance")
	s.you("asctl group release-volume --yes redis")
	s.await(s.You, "asctl instance exec redis -- redis-cli exists counter", "^0$")
}
