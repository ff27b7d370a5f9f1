package programs

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

const chatClients = 20

// reply is what a page of testdata/chat tells about its connection, after it has exchanged a message.
type reply struct {
	Instance, Version, Transport string
	Connections                  int
}

// socket.io starts each connection with several requests, which only one instance can answer.
func TestProgramsKeepSocketsOnTheirInstance(t *testing.T) {
	tier.Soak(t, "browsers")
	const affinity = "affinity: instance"
	needMachine(t)
	p := program{name: "chat", command: `node "$APP/chat/server.js"`, instances: 2}
	p.env = map[string]string{"NODE_PATH": needNodeModules(t), "VERSION": "v1"}
	c := startCluster(t, binaries.Dir(t))
	s := c.newSite(t, p, "rollout: {onChange: refresh, checkpointDelay: 5s, bakeTime: 5s}")
	s.apply(t, affinity)
	must(t, eventually(time.Minute, s.checkIsUp))
	browser := startChromium(t)
	addresses := origins(s.name, c.startFront(t).Direct)

	var clients []*tab
	for i := range chatClients {
		clients = append(clients, browser.open(t, addresses[i%len(addresses)]))
	}
	before := askAll(t, clients, "v1")
	checkNoRequestFailed(t, clients)
	if used := countInstances(before); len(used) != p.instances {
		t.Errorf("the clients are on %v, want %d instances", used, p.instances)
	}

	s.program.instances++
	s.apply(t, affinity)
	must(t, eventually(2*time.Minute, func() error {
		newcomer := browser.open(t, addresses[0])
		defer newcomer.close(t)
		instance := askAll(t, []*tab{newcomer}, "v1")[0].Instance
		checkNoRequestFailed(t, []*tab{newcomer})
		if countInstances(before)[instance] > 0 {
			return fmt.Errorf("no new client gets the new instance, the last one got %s", instance)
		}
		return nil
	}))
	for i, after := range askAll(t, clients, "v1") {
		if after != before[i] {
			t.Errorf("the scale-out has moved client %d from %+v to %+v", i, before[i], after)
		}
	}

	s.program.env["VERSION"] = "v2"
	s.startDeploy(t, affinity)
	must(t, eventually(5*time.Minute, s.checkRefreshHasEnded))
	if state := s.refreshField("state"); state != "SUCCESSFUL" {
		t.Fatalf("the refresh is %s: %s", state, s.refreshField("message"))
	}
	after := askAll(t, clients, "v2")
	t.Logf("clients by instance: %v before the deploy, %v after it", countInstances(before), countInstances(after))
}

// askAll waits until each client exchanges messages with a version over a WebSocket, which is the end of socket.io's
// handshake.
func askAll(t *testing.T, clients []*tab, version string) []reply {
	replies := make([]reply, len(clients))
	must(t, eventually(2*time.Minute, func() error {
		for i, client := range clients {
			if err := client.evaluate("ask()", &replies[i]); err != nil {
				return fmt.Errorf("client %d: %w; it lost %v", i, err, client.lost(t))
			}
			if replies[i].Version != version || replies[i].Transport != "websocket" {
				return fmt.Errorf("client %d has %+v, want a WebSocket to %s", i, replies[i], version)
			}
		}
		return nil
	}))
	return replies
}

// checkNoRequestFailed tells clients that work from those that only tried until they were lucky.
func checkNoRequestFailed(t *testing.T, clients []*tab) {
	for i, client := range clients {
		if lost := client.lost(t); len(lost) > 0 {
			t.Errorf("client %d lost %v", i, lost)
		}
	}
}

func countInstances(replies []reply) map[string]int {
	counts := map[string]int{}
	for _, r := range replies {
		counts[r.Instance]++
	}
	return counts
}
