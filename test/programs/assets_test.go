package programs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// bundled is an application whose builds name their assets by a hash. Its sources are in the directory of testdata that
// has its name.
type bundled struct {
	program
	build string // for a shell in a copy of the sources, in which $MODULES is node_modules
}

var bundledPrograms = []bundled{
	{
		program: program{
			name: "vite", needs: map[string]string{"nginx": "nginx-light"},
			command: `"$BUILD/start.sh"`, heavy: true, instances: 3,
		},
		build: `"$MODULES/.bin/vite" build`,
	},
	{
		program: program{
			name: "django", needs: map[string]string{"gunicorn": "gunicorn", "django-admin": "python3-django"},
			command: `gunicorn --pythonpath "$BUILD" --bind $AS_ADDRESS:$PORT shop`, heavy: true, instances: 3,
		},
		build: "/usr/bin/python3 shop.py collectstatic", // it needs python3-whitenoise
	},
}

// buildVersion returns the environment of a build, in whose sources @VERSION@ is "v" and the number.
func (b bundled) buildVersion(t *testing.T, number int) map[string]string {
	const prepare = `cp -r "testdata/$1/." "$2"; cd "$2"; MODULES=$4
		find . -type f -exec sed -i "s/@VERSION@/$3/" {} +; `
	dir := t.TempDir()
	run(t, "sh", "-ec", prepare+b.build, "sh", b.name, dir, versionName(number), needNodeModules(t))
	return map[string]string{"BUILD": dir}
}

func versionName(number int) string { return fmt.Sprintf("v%d", number) }

// assetEvent is a course that a deploy takes.
type assetEvent struct {
	name        string
	killsLeader bool   // while the canary serves
	lastCommand string // of asctl group, when one old instance is left
	want        string // the state in which the refresh ends
}

var assetEvents = []assetEvent{
	{name: "a good deploy", lastCommand: "continue-refresh", want: "SUCCESSFUL"},
	{name: "a rollback", lastCommand: "rollback", want: "ROLLED_BACK"},
	{name: "a killed leader", killsLeader: true, lastCommand: "continue-refresh", want: "SUCCESSFUL"},
}

// The refresh waits for the test, so that the pages see each of its steps however slow the machine is.
const stepwiseRollout = "rollout: {onChange: refresh, requireApproval: true, checkpoints: [60], bakeTime: 0s}"

var assetGrid = &table{title: "Pages and lazy chunks that lost no asset, of all whose version had an instance"}

func TestProgramsKeepAssetsThroughDeploys(t *testing.T) {
	tier.Soak(t, "browsers")
	needMachine(t)
	needNodeModules(t)
	shared := startCluster(t, binaries.Dir(t))
	lanes := newLanes()
	defer lanes.wait()
	for column, e := range assetEvents {
		for row, b := range bundledPrograms {
			if !tier.HasTurn(row+column, 3) {
				continue
			}
			cell := assetGrid.cell(b.name, e.name)
			lanes.run(t, b.name+"/"+e.name, b.program, func(t *testing.T) {
				cell.follow(t)
				c := shared
				if e.killsLeader {
					c = startCluster(t, binaries.Dir(t))
				}
				cell.text = e.run(t, c, b)
			})
		}
	}
}

// run takes an application through the event, and returns the text of the cell.
func (e assetEvent) run(t *testing.T, c *cluster, b bundled) string {
	need(t, b.needs)
	b.env = b.buildVersion(t, 1)
	second := b.buildVersion(t, 2)
	s := c.newSite(t, b.program, stepwiseRollout)
	s.apply(t, "")
	must(t, eventually(time.Minute, s.checkIsUp))
	f := c.startFront(t)
	a := &audience{site: s, browser: startChromium(t)}
	a.origins = append(origins(s.name, f.Direct), origins(s.name, f.Cached)...)
	for _, origin := range a.origins {
		a.early = append(a.early, a.check(t, "a page before the deploy", a.browser.open(t, origin)))
	}

	s.program.env = second
	s.startDeploy(t, "")
	a.browseUntil(t, s.waitsIn("CANARY"))
	a.loadInEarlyPages(t, "cart")
	if e.killsLeader {
		a.browseThroughFailover(t)
	}

	s.command(t, "continue-refresh")
	a.browseUntil(t, s.waitsIn("CHECKPOINT"))
	a.loadInEarlyPages(t, "search")
	a.loadBesideOtherVersion(t)

	s.command(t, e.lastCommand)
	a.browseUntil(t, s.checkRefreshHasEnded)
	a.loadInEarlyPages(t, "help")
	if state := s.refreshField("state"); state != e.want {
		t.Errorf("the refresh is %s, want %s: %s", state, e.want, s.refreshField("message"))
	}
	return fmt.Sprintf("%d/%d", a.complete, a.complete+a.incomplete)
}

// command runs a subcommand of asctl group.
func (s *site) command(t *testing.T, name string) {
	_, err := s.try("", "group", name, s.name)
	must(t, err)
}

// waitsIn returns a check that the refresh waits for approval in a state.
func (s *site) waitsIn(state string) func() error {
	return func() error {
		got := s.refreshField(`state + ": " + .refresh.message`)
		if !strings.HasPrefix(got, state) || !strings.Contains(got, "waiting for approval") {
			return fmt.Errorf("the refresh does not wait in %s: %s", state, got)
		}
		return nil
	}
}

// hasInstance reports whether a version has an instance that has not started to leave.
func (s *site) hasInstance(t *testing.T, version string) bool {
	var all []instance
	must(t, eventually(time.Minute, func() (err error) {
		all, err = s.instances()
		return err
	}))
	return slices.ContainsFunc(all, func(i instance) bool {
		return versionName(i.Configuration.Version) == version && !strings.HasPrefix(i.State, "TERMINAT")
	})
}

// audience is the visitors of a bundled application.
type audience struct {
	site    *site
	browser *chromium
	origins []string
	early   []page // opened before the deploy
	visits  int

	complete, incomplete int
}

// page is a tab, and the version that its document came from.
type page struct {
	*tab
	version string
}

// browseUntil has new visitors load a page and a lazy chunk, one after another, until a check passes.
func (a *audience) browseUntil(t *testing.T, check func() error) {
	must(t, eventually(5*time.Minute, func() error {
		a.browse(t)
		return check()
	}))
}

func (a *audience) browse(t *testing.T) {
	a.visits++
	p := a.check(t, "a new visitor", a.browser.open(t, a.origins[a.visits%len(a.origins)]))
	a.loadPart(t, "a new visitor", p, "cart")
	p.close(t)
}

// browseThroughFailover kills the leader, and starts it again when another node leads.
func (a *audience) browseThroughFailover(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	leader, err := a.site.Leader(ctx)
	must(t, err)
	leader.Kill()
	for range 2 * len(a.origins) {
		a.browse(t)
	}
	a.browseUntil(t, a.site.waitsIn("CANARY"))
	must(t, leader.Start())
	a.browseUntil(t, a.site.checkIsUp)
}

func (a *audience) loadInEarlyPages(t *testing.T, part string) {
	for _, p := range a.early {
		a.loadPart(t, "a page from before the deploy", p, part)
	}
}

// loadBesideOtherVersion gives a visitor at each origin two tabs with different versions, which then load a lazy chunk.
func (a *audience) loadBesideOtherVersion(t *testing.T) {
	for _, origin := range a.origins {
		first := a.check(t, "a first tab", a.browser.open(t, origin))
		second := a.openOtherVersion(t, first)
		a.loadPart(t, "a first tab", first, "help")
		a.loadPart(t, "a second tab", second, "help")
		second.close(t)
		first.close(t)
	}
}

// openOtherVersion opens tabs beside a page until one has the other version. Each comes after the cookie has expired.
func (a *audience) openOtherVersion(t *testing.T, first page) page {
	for range 60 {
		first.clearCookies(t)
		second := a.check(t, "a second tab", first.openAnother(t))
		if second.version != first.version {
			return second
		}
		second.close(t)
	}
	t.Fatalf("all visitors of %s get %s", first.origin, first.version)
	return page{}
}

// check judges a page that has just loaded: its script, style and image must work, and be of its version.
func (a *audience) check(t *testing.T, who string, loaded *tab) page {
	const script = `[
		window.script, getComputedStyle(document.body, "::after").content, document.images[0]?.naturalWidth,
	].join()`
	p := page{tab: loaded}
	must(t, p.evaluate("document.title", &p.version))
	if p.version != versionName(1) && p.version != versionName(2) {
		t.Fatalf("%s at %s gets the page %q: %v", who, p.origin, p.version, p.lost(t))
	}
	a.judge(t, who, p, script, fmt.Sprintf("%s,%[1]q,40", p.version))
	return p
}

func (a *audience) loadPart(t *testing.T, who string, p page, part string) {
	a.judge(t, who, p, fmt.Sprintf("loadPart(%q)", part), part+" "+p.version)
}

// judge fails the test if a script has the wrong result or the page has lost a request, unless its version is gone.
func (a *audience) judge(t *testing.T, who string, p page, script, want string) {
	var got string
	if err := p.evaluate(script, &got); err != nil {
		got, _, _ = strings.Cut(err.Error(), "\n")
	}
	lost := p.lost(t)
	switch {
	case got == want && len(lost) == 0:
		a.complete++
	case a.site.hasInstance(t, p.version):
		a.incomplete++
		t.Errorf("%s has %s of %s, and lost %v: got %s, want %s; the refresh is %s",
			who, p.version, p.origin, lost, got, want, a.site.refreshField("state"))
	}
}
