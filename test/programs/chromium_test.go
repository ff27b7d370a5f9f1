package programs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"text/template"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// needNodeModules returns the directory with the npm packages. The tests have no network, so they cannot install them.
func needNodeModules(t *testing.T) string {
	need(t, map[string]string{"node": "nodejs"})
	tier.NeedNamed(t, "node-programs")
	dir, err := filepath.Abs("node/node_modules")
	must(t, err)
	if _, err := os.Stat(dir); err != nil {
		const advice = "the npm packages are not installed: run npm ci --prefix test/programs/node"
		t.Skip("NOT TESTED: " + advice)
	}
	return dir
}

// chromium is a headless browser, which node/chromium.js drives. It takes one command at a time.
type chromium struct {
	commands *json.Encoder
	results  *json.Decoder
	tabs     int
}

func startChromium(t *testing.T) *chromium {
	name := cmp.Or(os.Getenv("CHROMIUM"), "chromium")
	need(t, map[string]string{name: "chromium"})
	needNodeModules(t)
	executable, err := exec.LookPath(name)
	must(t, err)
	driver := exec.Command("node", "node/chromium.js", executable)
	driver.Stderr = os.Stderr
	input, err := driver.StdinPipe()
	must(t, err)
	output, err := driver.StdoutPipe()
	must(t, err)
	must(t, driver.Start())
	t.Cleanup(func() {
		input.Close()
		must(t, driver.Wait())
	})
	return &chromium{commands: json.NewEncoder(input), results: json.NewDecoder(output)}
}

type command struct {
	Do     string `json:"do"`
	Tab    int    `json:"tab"`
	Beside int    `json:"beside"`
	URL    string `json:"url"`
	Script string `json:"script"`
}

// tab has a page that stays open.
type tab struct {
	browser *chromium
	id      int
	origin  string
}

// open loads a page as a new visitor, without cookies and with an empty cache.
func (b *chromium) open(t *testing.T, origin string) *tab {
	return b.openURL(t, nil, origin+b.newPath())
}

// openAnother loads a further page for the same visitor.
func (p *tab) openAnother(t *testing.T) *tab {
	return p.browser.openURL(t, p, p.origin+p.browser.newPath())
}

// newPath returns the path of a page that no cache has.
func (b *chromium) newPath() string { return fmt.Sprintf("/pages/%d", b.tabs) }

// openURL opens a tab, which shares the cookies and the cache of the tab beside it, if there is one.
func (b *chromium) openURL(t *testing.T, beside *tab, address string) *tab {
	parsed, err := url.Parse(address)
	must(t, err)
	b.tabs++
	p := &tab{browser: b, id: b.tabs, origin: parsed.Scheme + "://" + parsed.Host}
	c := command{Do: "open", URL: address}
	if beside != nil {
		c.Beside = beside.id
	}
	must(t, p.do(c, nil))
	return p
}

func (p *tab) do(c command, value any) error {
	c.Tab = p.id
	if err := p.browser.commands.Encode(c); err != nil {
		return err
	}
	result := struct {
		Value any
		Error string
	}{Value: value}
	if err := p.browser.results.Decode(&result); err != nil {
		return err
	}
	if result.Error != "" {
		return errors.New(result.Error)
	}
	return nil
}

// evaluate runs JavaScript in the page, and decodes its result into value.
func (p *tab) evaluate(script string, value any) error {
	return p.do(command{Do: "evaluate", Script: script}, value)
}

// lost returns the page's requests that have failed since the last call.
func (p *tab) lost(t *testing.T) (requests []string) {
	must(t, p.do(command{Do: "lost"}, &requests))
	return requests
}

func (p *tab) clearCookies(t *testing.T) { must(t, p.do(command{Do: "clearCookies"}, nil)) }

func (p *tab) close(t *testing.T) { must(t, p.do(command{Do: "close"}, nil)) }

// front is nginx in front of the nodes, with the two addresses that testdata/front.conf describes. Left to itself, a
// browser would stay with one node.
type front struct {
	Nodes          []*nodes.Node
	Direct, Cached string
}

func (c *cluster) startFront(t *testing.T) front {
	need(t, map[string]string{"nginx": "nginx-light"})
	addresses, err := nodes.FreePorts(2)
	must(t, err)
	f := front{Nodes: c.Nodes, Direct: addresses[0], Cached: addresses[1]}
	dir := t.TempDir()
	settings, err := os.Create(filepath.Join(dir, "nginx.conf"))
	must(t, err)
	defer settings.Close()
	must(t, template.Must(template.ParseFiles("testdata/front.conf")).Execute(settings, f))

	nginx := exec.Command("nginx", "-p", dir, "-c", "nginx.conf", "-e", "error.log")
	nginx.Stderr = os.Stderr
	must(t, nginx.Start())
	t.Cleanup(func() {
		nginx.Process.Kill()
		nginx.Wait()
	})
	must(t, eventually(time.Minute, func() error {
		conn, err := net.Dial("tcp", f.Cached)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return f
}

// hostSuffixes give a site two kinds of origin. Chromium sends its Sec-Fetch headers only to the first, which it trusts
// like one with HTTPS.
var hostSuffixes = []string{".localhost", ""}

// origins returns an origin of each kind for a site at an address.
func origins(name, address string) []string {
	var all []string
	for _, suffix := range hostSuffixes {
		all = append(all, origin(name+suffix, address))
	}
	return all
}

func origin(host, address string) string {
	_, port, _ := net.SplitHostPort(address)
	return "http://" + net.JoinHostPort(host, port)
}
