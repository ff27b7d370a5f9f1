package containers_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// released is the previous release. tools/lint.sh names the same commit.
const released = "4a6ed13bf361653a62e76886b2a30f6b1e03818d"

// upgradedFile has a volume, and a secret for KEY. The page of web shows both.
const upgradedFile = `
name: shop
services:
  db:
    image: app
    command: [db]
    expose: [5432]
    volumes: [data:/data]
    x-as: {hostnames: [db.example.com]}
  web:
    image: app
    command: [web]
    expose: [8080]
    environment: {KEY: "${KEY:?}", PEERS: db}
    depends_on: [db]
    deploy: {replicas: 2}
    x-as: {hostnames: [shop.example.com]}
volumes:
  data:
`

const upgradedKey = "secret-of-the-shop"

// upgradeNodes gives one node after the other the asserver of this tree, and waits for the migration.
func (w *world) upgradeNodes() {
	w.Helper()
	w.release = ""
	for _, n := range w.Nodes {
		w.exchange(n, w.program("asserver"))
	}
	w.asctl("cluster", "finalize-upgrade")
}

// exchange restarts a node with another program, as docs/operate/upgrade.md says.
func (w *world) exchange(n *nodes.Node, server string) {
	w.Helper()
	n.Stop()
	n.Exchange(server)
	w.startNodes()
	w.asctl("cluster", "upgrade-check", "--wait")
}

// upgradedProject is a project whose users keep track of what was acknowledged.
type upgradedProject struct {
	composeProject
	rows           []string // of the database
	configurations []string // of the namespace default
}

func TestAProjectOutlastsAnUpgradeWithTheLeaderFirst(t *testing.T) {
	tier.Soak(t, "projects")
	startReleasedProject(t).upgradeWithLeaderAt(0)
}

func TestAProjectOutlastsAnUpgradeWithTheLeaderSecond(t *testing.T) {
	tier.Soak(t, "projects")
	startReleasedProject(t).upgradeWithLeaderAt(1)
}

func TestAProjectOutlastsAnUpgradeWithTheLeaderLastAndTheWayBack(t *testing.T) {
	tier.Soak(t, "projects")
	p := startReleasedProject(t)
	p.upgradeWithLeaderAt(2)
	before := p.starts()
	p.asctl("configuration", "create", "later", "--provider", "engines", "--image", "app")
	p.goBack()
	if after := p.starts(); !maps.Equal(before, after) {
		t.Errorf("the containers were %v, and are %v", before, after)
	}
	if out, err := p.try("configuration", "get", "later"); err == nil {
		t.Errorf("a change after the migration is in the restored state: %s", out)
	}
	p.wantRowsAndKey()

	t.Log("new containers get the secret and the volume")
	for _, group := range []string{"db", "web"} {
		p.asctl("group", "refresh", group, "-n", "shop", "--all", "--fast", "--wait")
	}
	for id := range p.starts() {
		if before[id] != "" {
			t.Errorf("container %s was not replaced", id)
		}
	}
	p.wantRowsAndKey()
}

func startReleasedProject(t *testing.T) *upgradedProject {
	p := &upgradedProject{composeProject: prepareProject(t, upgradedFile)}
	p.release = binaries.Release(t, released)
	h1, h2 := p.hosts["h1"], p.hosts["h2"]
	p.startCluster(fmt.Sprintf(interruptedProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	p.awaitOutput("h2", "host", "list")
	p.setVariables("1", upgradedKey)
	p.want(0, "project shop is ready", "apply", "--wait")
	p.wantText(p.asctl("configuration", "get", "web", "-n", "shop", "--jq", ".secretEnv"), "KEY")
	p.wantRowsAndKey()
	return p
}

// upgradeWithLeaderAt upgrades the present leader at that position. Before the last node, the first one returns to the
// release and is upgraded again.
func (p *upgradedProject) upgradeWithLeaderAt(position int) {
	before := p.starts()
	old := p.program("asserver")
	p.release = ""
	next := p.program("asserver")
	leader, err := p.Leader(p.Context())
	p.must(err)
	order := slices.Insert(p.Followers(leader), position, leader)
	migrated := fmt.Sprintf("state level %d (", fsm.StateLevel)

	p.exchangeInUse(order[0], next)
	p.exchangeInUse(order[1], next)
	refusal, _ := p.try("group", "update", "web", "-n", "shop", "--max", "5")
	p.wantText(refusal, "asctl cluster up")
	p.exchangeInUse(order[0], old)
	p.exchangeInUse(order[0], next)
	if status := p.asctl("cluster", "status"); strings.Contains(status, migrated) {
		p.Fatalf("the state is migrated while an older voter answers:\n%s", status)
	}
	p.exchangeInUse(order[2], next)
	p.wantText(p.asctl("cluster", "status"), migrated)
	p.asctl("cluster", "finalize-upgrade")
	p.asctl("version")

	p.want(0, "configuration/web unchanged", "apply", "--wait")
	if after := p.starts(); len(before) != 3 || !maps.Equal(before, after) {
		p.Errorf("the containers were %v, and are %v", before, after)
	}
	p.wantRowsAndKey()
	p.wantConfigurations()
}

// exchangeInUse exchanges a node while the two others have visitors, and writers of the database and of the state.
func (p *upgradedProject) exchangeInUse(n *nodes.Node, server string) {
	others := p.Followers(n)
	ctx, stop := context.WithCancel(p.Context())
	var users sync.WaitGroup
	defer users.Wait()
	defer stop()
	repeat := func(use func(through *nodes.Node, id string) error) {
		users.Go(func() {
			for turn := 0; ctx.Err() == nil; turn++ {
				through := others[turn%len(others)]
				if err := use(through, fmt.Sprint("w", time.Now().UnixNano())); err != nil {
					p.Errorf("a request to %s failed while %s was exchanged: %v", through.ID, n.ID, err)
				}
				time.Sleep(25 * time.Millisecond)
			}
		})
	}
	repeat(visitPage)
	repeat(p.writeRow)
	repeat(p.writeConfiguration)
	p.exchange(n, server)
	time.Sleep(time.Second) // the users also meet what a new leader does first
}

func visitPage(n *nodes.Node, _ string) error {
	page, err := visitShop(n, "/")
	if err == nil && !strings.HasPrefix(page, upgradedKey) {
		return fmt.Errorf("the page is %.100q", page)
	}
	return err
}

func (p *upgradedProject) writeRow(n *nodes.Node, id string) error {
	if err := post("http://"+n.Balancer, "db.example.com", " "+id); err != nil {
		return err
	}
	p.rows = append(p.rows, id)
	return nil
}

// writeConfiguration never fails, because the API may refuse a request while no node leads.
func (p *upgradedProject) writeConfiguration(n *nodes.Node, id string) error {
	url := "http://" + n.HTTP + "/v1/namespaces/default/configurations?configurationId=" + id
	if err := post(url, n.HTTP, `{"provider": "engines", "image": "app"}`); err != nil {
		p.Logf("a write is not acknowledged: %v", err)
		return nil
	}
	p.configurations = append(p.configurations, id)
	return nil
}

func post(url, host, body string) error {
	request, err := http.NewRequest(http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Host = host
	request.Header.Set("Content-Type", "application/json")
	response, err := browser.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	return err
}

func (p *upgradedProject) wantRowsAndKey() {
	p.Helper()
	want := strings.Join(append([]string{upgradedKey}, p.rows...), " ")
	for _, n := range p.Nodes {
		p.eventually(n.ID+" serves the key and all rows", func() error {
			if page, err := visitShop(n, "/"); page != want {
				return fmt.Errorf("the page is %q, want %q (%w)", page, want, err)
			}
			return nil
		})
	}
}

func (p *upgradedProject) wantConfigurations() {
	p.Helper()
	p.Logf("%d rows and %d configurations were acknowledged", len(p.rows), len(p.configurations))
	if len(p.configurations) == 0 {
		p.Error("no write of the state was acknowledged")
	}
	listed := p.asctl("configuration", "list", "--limit", "0", "--jq", ".configurations[].name")
	for _, id := range p.configurations {
		if !strings.Contains(listed, id) {
			p.Errorf("the acknowledged configuration %s is lost", id)
		}
	}
}

// goBack lets a new cluster of the release take over the state from before the migration.
func (p *upgradedProject) goBack() {
	name := fmt.Sprintf("before-level-%d.snapshot", fsm.StateLevel)
	written, err := filepath.Glob(filepath.Join(p.Dir, "*", "data", name))
	if len(written) != 1 {
		p.Fatalf("the nodes have %q, want one %s: %v", written, name, err)
	}
	saved := filepath.Join(p.dir, name)
	p.must(os.Rename(written[0], saved))
	p.Stop()
	p.release = binaries.Release(p, released)
	for _, n := range p.Nodes {
		p.must(os.RemoveAll(n.Data))
		n.Exchange(p.program("asserver"))
	}
	p.startNodes()
	p.Log(p.asctl("snapshot", "restore", saved, "--take-over", "--yes"))
	p.Log(p.asctl("cluster", "confirm-restore", "--adopt"))
}
