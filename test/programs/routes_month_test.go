package programs

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// exclusive returns the settings of an exclusive group whose deploys have short waits, and further fields.
func exclusive(rollout string) string {
	return "exclusive: true\n  rollout: {onChange: refresh, checkpointDelay: 10s, bakeTime: 10s, " + rollout + "}"
}

// TestRoutesInAFirstMonth has ordinary situations that other proxies and platforms are known to get wrong.
func TestRoutesInAFirstMonth(t *testing.T) {
	tier.Soak(t, "routes")
	needMachine(t)
	c := startCluster(t, binaries.Dir(t))
	var running sync.WaitGroup
	for name, test := range map[string]func(*testing.T){
		"a context without its slash":  c.aContextWithoutItsSlash,
		"Django below a prefix":        c.djangoBelowAPrefix,
		"socket.io below a prefix":     c.socketIOBelowAPrefix,
		"escapes in a path":            c.escapesInAPath,
		"a nested prefix that sleeps":  c.aNestedPrefixThatSleeps,
		"a prefix that comes and goes": c.aPrefixThatComesAndGoes,
		"an old prefix is deleted":     c.anOldPrefixIsDeleted,
		"two sticky prefixes":          c.twoStickyPrefixes,
		"a form that is sent to www":   c.aFormThatIsSentToWWW,
		"another namespace's prefix":   c.anotherNamespacesPrefix,
		"a migration and a gap":        c.aMigrationAndAGap,
		"a WebSocket and a gap":        c.aWebSocketAndAGap,
		"a token in a failed request":  c.aTokenInAFailedRequest,
		"from a row to the log":        c.fromARowToTheLog,
		"mistyped flags":               c.mistypedFlags,
	} {
		running.Go(func() { t.Run(name, test) })
		time.Sleep(time.Second)
	}
	running.Wait()
	// The visitors of the other cases would lose their node.
	t.Run("a leader dies in a gap", c.aLeaderDiesInAGap)
}

// aContextWithoutItsSlash has Tomcat redirect to the slash. The visitor must keep the host, the port and the query.
func (c *cluster) aContextWithoutItsSlash(t *testing.T) {
	const site = "http://java.test:8000"
	s := c.mount(t, withEnv(tomcat, "CONTEXT", "store"), "java.test/store/", "", "")
	s.wantServes(t, site+"/store/?takes=0s", site+"/store/cart;jsessionid=1A2B?takes=0s")
	c.wantPage(t, site+"/store?takes=0s", site+"/store/?takes=0s", "bytes=0")
}

// djangoBelowAPrefix checks the Host of its health checks, and redirects to a path that it builds from the request's.
func (c *cluster) djangoBelowAPrefix(t *testing.T) {
	const orders = "http://" + shopHost + "/api/orders"
	c.mount(t, sized(djangoAPI, 1, 1), shopHost+"/api", "", "")
	c.wantPage(t, orders+"?page=2", orders+"/?page=2", versionName(1))
}

// socketIOBelowAPrefix must poll and upgrade at one of two instances. Another group has the rest of the name.
func (c *cluster) socketIOBelowAPrefix(t *testing.T) {
	p := program{name: "chat", command: `node "$APP/chat/server.js"`, instances: 2}
	p.env = map[string]string{"NODE_PATH": needNodeModules(t), "VERSION": "v1", "PREFIX": "/chat"}
	c.mount(t, oneNode, "talk.test", "", "")
	c.mount(t, p, "talk.test/chat", "affinity: instance", "")
	browser := startChromium(t)
	var clients []*tab
	for _, n := range c.Nodes {
		clients = append(clients, browser.openURL(t, nil, origin("talk.test", n.Balancer)+"/chat"))
	}
	askAll(t, clients, "v1")
	checkNoRequestFailed(t, clients)
}

// escapesInAPath has names with slashes, and whole URLs, as segments. They also pass a redirect.
func (c *cluster) escapesInAPath(t *testing.T) {
	c.mount(t, oneNode, "queues.test/admin", "redirectHostnames: [www.queues.test]", "")
	for _, rest := range []string{
		"/%2F/guest", "/http%3A%2F%2Fqueues.test%3A8000%2Fmanage/", "/http://queues.test//a", "/100%25/caf%C3%A9%20+",
		"/a%2fb?next=%2Fa%3Fb&tags=a;b&empty=", "/?",
	} {
		path := "/admin/echo" + rest
		c.wantPage(t, "http://queues.test"+path, "http://queues.test"+path, path)
		c.wantPage(t, "http://www.queues.test"+path, "http://queues.test"+path, path)
	}
}

// aNestedPrefixThatSleeps keeps its requests, although a shorter prefix has an instance and visitors.
func (c *cluster) aNestedPrefixThatSleeps(t *testing.T) {
	const api = "http://versions.test/api"
	current := c.mount(t, oneNode, "versions.test/api/v2, versions.test/api", "", "")
	old := c.mount(t, sized(gunicorn, 1, 1), "versions.test/api/v1", "", "")
	current.wantServes(t, api, api+"/v2/users", api+"/v10", api+"/v1-beta")
	old.asctl(t, "group", "update", old.name, "--min", "0", "--idle-time", "5s")
	current.wantServedDuring(t, getURL(api+"/v2/users"), func() {
		must(t, eventually(time.Minute, old.hasInstances("IN_SERVICE", 0)))
	})
	v := old.visit(c.Nodes[0].Balancer, time.Minute, getURL(api+"/v1/users"))
	if v.err != nil || slices.Contains(current.instanceIDs(t), v.instance) {
		t.Errorf("the request for the sleeping group is served by %q: %v", v.instance, v.err)
	}
}

// aPrefixThatComesAndGoes creates a group for a path of a site, and deletes it while the prefix is still new.
func (c *cluster) aPrefixThatComesAndGoes(t *testing.T) {
	const blog = "http://company.test/blog/1"
	whole := c.mount(t, oneNode, "company.test", "", "")
	whole.wantServes(t, blog)
	whole.wantServedDuring(t, getURL(blog), func() {
		t.Run("with its own group", func(t *testing.T) { // whose cleanup deletes the group
			c.mount(t, sized(php, 1, 1), "company.test/blog", "", "").wantServes(t, blog)
			whole.wantServes(t, "http://company.test/")
		})
		whole.wantServes(t, blog)
	})
}

// twoStickyPrefixes have a visitor who alternates between them. One group's cookie must not replace the other's.
func (c *cluster) twoStickyPrefixes(t *testing.T) {
	urls := []string{"http://maps.test/tiles/1", "http://maps.test/routing/1"}
	c.mount(t, idle(node), "maps.test/tiles", "affinity: instance", "").wantServes(t, urls[0])
	c.mount(t, idle(node), "maps.test/routing", "affinity: instance", "").wantServes(t, urls[1])
	jar, err := cookiejar.New(nil)
	must(t, err)
	seen := map[string]bool{}
	for _, n := range slices.Repeat(c.Nodes, 3) {
		client := clientAt(n.Balancer)
		client.Jar = jar
		for _, url := range urls {
			response, err := client.Get(url)
			must(t, err)
			instance, err := readResult(response, 0)
			must(t, err)
			seen[instance] = true
		}
	}
	if len(seen) != len(urls) {
		t.Errorf("the visitor was on %v, want one instance of each group", seen)
	}
}

// aFormThatIsSentToWWW must arrive as a POST with its body, at a prefix of a group that has no redirect itself.
func (c *cluster) aFormThatIsSentToWWW(t *testing.T) {
	const size = 1000
	c.mount(t, oneNode, "forms.test", "redirectHostnames: [www.forms.test]", "")
	api := c.mount(t, sized(gunicorn, 1, 1), "forms.test/api", "", "")
	api.wantServes(t, "http://www.forms.test/api/orders")
	c.wantPage(t, "http://WWW.forms.test:8000/a/b/?from=mail", "http://forms.test:8000/a/b/?from=mail", "bytes=0")
	for _, n := range c.Nodes {
		body := strings.NewReader(strings.Repeat("x", size))
		response, err := clientAt(n.Balancer).Post("http://www.forms.test/api/orders", "text/plain", body)
		must(t, err)
		instance, err := readResult(response, size)
		if err != nil || !slices.Contains(api.instanceIDs(t), instance) {
			t.Errorf("%s gives the form to %q: %v", n.ID, instance, err)
		}
	}
}

// anotherNamespacesPrefix is refused with its reason, and the name's owner keeps its visitors.
func (c *cluster) anotherNamespacesPrefix(t *testing.T) {
	owner := c.mount(t, oneNode, "teams.test", "", "")
	owner.asctl(t, "namespace", "create", "platform")
	other := *owner
	other.hostnames = "teams.test/billing"
	c.wantRefusal(t, "another namespace", other.manifest(t, ""), "apply", "-f", "-", "-n", "platform")
	owner.wantServes(t, "http://teams.test/", "http://teams.test/billing")
}

// aMigrationAndAGap deploys a container that must not run twice.
func (c *cluster) aMigrationAndAGap(t *testing.T) {
	s := c.mount(t, sized(php, 1, 1), "wiki.test", "", exclusive(`preDeploy: {command: [/bin/sleep, "3"]}`))
	s.wantServes(t, "http://wiki.test/")
	s.wantSeamlessDeploy(t, getURL("http://wiki.test/"), func() {})
}

// aWebSocketAndAGap has a client that never closes its socket, which must not keep the other visitors waiting.
func (c *cluster) aWebSocketAndAGap(t *testing.T) {
	const url = "live.test/echo/"
	s := c.mount(t, sized(idle(uvicorn), 1, 1), url, "", exclusive(""))
	s.wantServes(t, "http://"+url)
	socket := c.openSocket(t, "ws://"+url)
	s.wantSeamlessDeploy(t, getURL("http://"+url), func() {})
	if _, err := io.ReadAll(socket); os.IsTimeout(err) {
		t.Error("the client does not learn that its socket has ended")
	}
	c.openSocket(t, "ws://"+url)
}

// aTokenInAFailedRequest has secrets in its query and its headers, and claims another address.
func (c *cluster) aTokenInAFailedRequest(t *testing.T) {
	const secret = "vT4qz81mKd"
	s := c.mount(t, sized(gunicorn, 1, 1), "login.test/auth", "", "")
	s.wantServes(t, "http://login.test/auth")
	header := http.Header{"Authorization": {"Bearer " + secret}, "Cookie": {"id=" + secret}, "X-Forwarded-For": {"203.0.113.7"}}
	row := s.failAndFind(t, "http://login.test/auth/callback?access_token="+secret+"&status=500", header)
	want := requestRow{Client: "127.0.0.1", Path: "/auth/callback", Instance: s.instanceIDs(t)[0]}
	if row != want {
		t.Errorf("the row is %+v, want %+v", row, want)
	}
	texts := s.asctl(t, "group", "requests", s.name, "-o", "json")
	for _, n := range c.Nodes {
		log, err := os.ReadFile(n.LogFile())
		must(t, err)
		texts += string(log)
	}
	if strings.Contains(texts, secret) {
		t.Error("the secret is in a row, or in a node's log")
	}
}

// fromARowToTheLog finds a program's error by the id of the row. The client has sent an id of its own.
func (c *cluster) fromARowToTheLog(t *testing.T) {
	s := c.mount(t, puma, "rails.test", "requestHeaders: true", "")
	s.wantServes(t, "http://rails.test/")
	row := s.failAndFind(t, "http://rails.test/fail", http.Header{"X-Request-Id": {"mine"}})
	must(t, eventually(10*time.Second, func() error {
		log := s.asctl(t, "instance", "logs", s.name+"/"+row.Instance)
		if !strings.Contains(log, "request "+row.RequestID+" t=1") {
			return fmt.Errorf("the log lacks the request of %+v:\n%s", row, log)
		}
		return nil
	}))
}

// mistypedFlags are refused with a message that says what to write, and change nothing.
func (c *cluster) mistypedFlags(t *testing.T) {
	s := c.mount(t, oneNode, "typos.test", "", "")
	for options, want := range map[string]string{
		"hostname=a.test,b.test":                       "once for each name",
		"hostname=https://a.test/api":                  "leave out scheme and port",
		"hostname=/api":                                "a path follows a name",
		"hostname=a.test/api/*":                        "covers all that is below it",
		"hostname=a.test/api?x=1":                      "must have a path such as /api",
		"hostname=a.test/api,hostname=A.test/api/":     "a.test/api",
		"hostname=a.test,redirect-hostname=a.test":     "either served or redirected",
		"hostname=a.test,redirect-hostname=b.test/old": "without scheme, wildcard or path",
		"redirect-hostname=www.a.test":                 "needs a name in hostnames",
		"request-headers=maybe":                        "expected true or false",
	} {
		c.wantRefusal(t, want, "", "group", "update", s.name, "--balancer", "edge/web,"+options)
	}
	file := filepath.Join(t.TempDir(), "compose.yaml")
	must(t, os.WriteFile(file, []byte("{name: shop, services: {web: {image: shop, expose: [8000]}}}"), 0o600))
	for value, want := range map[string]string{
		"a.test/api":             "SERVICE=NAME[:PORT][/PATH]",
		"web=https://a.test/api": "SERVICE=NAME[:PORT][/PATH]",
		"web=/api":               "SERVICE=NAME[:PORT][/PATH]",
		"web=a.test,b.test":      "must be a name such as",
		"web=a.test/api/../x":    "must have a path such as /api",
	} {
		c.wantRefusal(t, want, "", "convert", "-f", file, "--hostname", value)
	}
	for flag, want := range map[string]string{
		"--status=error": "5xx", "--status=500,502": "5xx", "--status=5": "5xx", "--slower=fast": "slower",
		"--slower=-1s": "slower", "--since=yesterday": "--since", "--limit=5000": "1000", "--limit=-1": "limit",
	} {
		c.wantRefusal(t, want, "", "group", "requests", s.name, flag)
	}
	c.wantRefusal(t, "nobody", "", "group", "requests", "nobody")
	s.wantServes(t, "http://typos.test/")
}

// aLeaderDiesInAGap leaves the stop and the launch to the next leader, while another node holds the visitors.
func (c *cluster) aLeaderDiesInAGap(t *testing.T) {
	const url = "http://notes.test/"
	slow := oneNode
	slow.command = `sh -c 'sleep 4; exec ` + node.command + `'`
	s := c.mount(t, slow, "notes.test", "", exclusive(""))
	s.wantServes(t, url)
	leader, err := c.Leader(t.Context())
	must(t, err)
	follower := c.Followers(leader)[0].Balancer
	export := s.crowd(time.Minute, only(follower, getURL(url+"?takes=6s"))) // it prolongs the drain
	export.arrive(1, 0)
	s.wantSeamlessDeploy(t, only(follower, getURL(url)), func() {
		must(t, eventually(time.Minute, s.hasInstances("IN_SERVICE", 0)))
		leader.Kill()
	})
	wantAllServed(t, export.wait())
	if rows := s.asctl(t, "group", "requests", s.name, "--slower", "2s"); !strings.Contains(rows, s.instanceIDs(t)[0]) {
		t.Errorf("no request has waited for the new instance:\n%s", rows)
	}
}

// anOldPrefixIsDeleted deletes the group of a prefix that is no longer new. Its visitors must pass to the name's group.
func (c *cluster) anOldPrefixIsDeleted(t *testing.T) {
	const blog = "http://firm.test/blog/1"
	whole := c.mount(t, oneNode, "firm.test", "", "")
	whole.wantServes(t, blog)
	whole.wantServedDuring(t, getURL(blog), func() {
		t.Run("with its own group", func(t *testing.T) { // whose cleanup deletes the group
			c.mount(t, sized(php, 1, 1), "firm.test/blog", "", "").wantServes(t, blog)
			time.Sleep(62 * time.Second) // a new prefix holds requests for a minute
		})
		whole.wantServes(t, blog)
	})
}
