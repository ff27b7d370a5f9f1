package apply_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// layouts give host names to services. Each one is applied after each other one.
var layouts = []map[string]string{
	{"web": "shop.test"},
	{"web": "shop.test", "api": "shop.test/api"},
	{"web": "shop.test/api", "front": "shop.test"},
	{"web": "shop.test/api", "api": "shop.test"},
	{"front": "shop.test", "api": "shop.test/api", "v2": "shop.test/api/v2"},
	{"web": "new.test", "api": "shop.test"},
	{"web": "'*.test'"},
	{"web": "'*.test'", "api": "new.test, shop.test/api"},
}

var visits = []string{"shop.test/", "shop.test/api/", "shop.test/api/v2/", "new.test/"}

func release(layout map[string]string, tag int) string {
	var services []string
	for _, id := range slices.Sorted(maps.Keys(layout)) {
		services = append(services, fmt.Sprintf("%s: {image: 'a:%d', expose: [80], x-as: {hostnames: [%s]}}", id, tag, layout[id]))
	}
	return strings.Join(services, ", ")
}

// serversOf returns the groups with the most specific name that matches the URL.
func (w *world) serversOf(url string) (ids []string) {
	best := 0
	for id, g := range w.Groups {
		for _, b := range g.Balancers {
			for _, name := range b.Hostnames {
				matches := name == "*.test" || strings.HasPrefix(url, name+"/")
				if matches && len(name) > best {
					best = len(name)
					ids = nil
				}
				if matches && len(name) == best {
					ids = append(ids, id)
				}
			}
		}
	}
	return ids
}

// walk performs the plan while the deploy of one service fails, and calls check after each operation before the last
// ones. up has the services with a healthy instance.
func (w *world) walk(p *apply.Plan, broken string, up map[string]bool, check func()) {
	w.want(p.Refusals, "")
	ready := map[string]bool{}
	for pending := slices.Clone(p.Operations); len(pending) > 0; {
		n := slices.IndexFunc(pending, func(o apply.Operation) bool {
			return !o.IsLast && !slices.ContainsFunc(o.Awaits, func(id string) bool { return !ready[id] })
		})
		if n < 0 && broken != "" {
			return
		}
		n = max(n, 0)
		o := pending[n]
		pending = slices.Delete(pending, n, n+1)
		w.perform(p, o)
		if !o.IsLast {
			check()
		}
		if o.Action == apply.Write && o.Service != broken {
			ready[o.Service] = true
			up[o.Service] = true
		}
	}
}

func (w *world) perform(p *apply.Plan, o apply.Operation) {
	switch {
	case o.Action == apply.Write:
		t := p.Turn(o.Service)
		w.Configurations[t.ID] = t.Configuration
		w.Groups[t.ID] = proto.CloneOf(t.Documents[1].Spec.(*pb.Group))
		w.Groups[t.ID].Name = path.Join("namespaces/shop/groups", t.ID)
	case o.Group != nil && len(o.Paths) == 0:
		w.Groups[o.Service] = proto.CloneOf(o.Group)
	case slices.Contains(o.Paths, "balancers"):
		w.Groups[o.Service].Balancers = o.Group.Balancers
	}
}

func TestWhatWasServedStaysServedThroughAFailedApply(t *testing.T) {
	m := memo{map[string]*translate.Project{}, map[string]*apply.Plan{}}
	for _, from := range layouts {
		for _, to := range layouts {
			for broken := range to {
				t.Run(fmt.Sprint(from, to, broken), func(t *testing.T) {
					m.failAndApply(newWorld(t), from, to, from, broken)
					m.failAndApply(newWorld(t), from, to, to, broken)
				})
			}
		}
	}
}

// memo translates each file once, and plans it once for each state of the cluster. Many histories meet in the same ones.
type memo struct {
	projects map[string]*translate.Project
	plans    map[string]*apply.Plan
}

func (m memo) plan(w *world, services string) *apply.Plan {
	if m.projects[services] == nil {
		m.projects[services] = w.translate(services)
	}
	key := services
	for _, id := range slices.Sorted(maps.Keys(w.Groups)) {
		key += fmt.Sprintln(id, w.Groups[id].Balancers, w.Configurations[id].GetImage())
	}
	if m.plans[key] == nil {
		plan, err := apply.Make(m.projects[services], w.request, &w.Cluster)
		if err != nil {
			w.Fatal(err)
		}
		m.plans[key] = plan
	}
	return m.plans[key]
}

func (m memo) failAndApply(w *world, first, failing, last map[string]string, broken string) {
	up := map[string]bool{}
	w.walk(m.plan(w, release(first, 1)), "", up, func() {})
	isUnserved := func(url string) bool {
		return !slices.ContainsFunc(w.serversOf(url), func(id string) bool { return up[id] })
	}
	served := slices.DeleteFunc(slices.Clone(visits), isUnserved)
	check := func() {
		if n := slices.IndexFunc(served, isUnserved); n >= 0 {
			w.Fatalf("%s leads to %v, and only %v run", served[n], w.serversOf(served[n]), up)
		}
	}
	w.walk(m.plan(w, release(failing, 2)), broken, up, check)
	w.walk(m.plan(w, release(last, 3)), "", up, check)
	if maps.Equal(first, last) {
		check()
	}
	again := m.plan(w, release(last, 3))
	for _, o := range again.Operations {
		if slices.Contains(o.Paths, "balancers") {
			w.Errorf("a second apply changes %v", o.Group)
		}
	}
	for _, t := range again.Turns {
		w.want(w.Groups[t.ID].Balancers, fmt.Sprint(t.Group.Balancers))
	}
}

func TestAPathGoesToAFurtherPortOnlyAfterTheDeploy(t *testing.T) {
	w := newWorld(t)
	w.run("web: {image: a, x-as: {hostnames: [shop.test:80]}}")
	const next = `web: {image: b, expose: [80, 90], x-as: {group: {balancers: [
  {provider: edge, pool: web, port: 80, hostnames: [shop.test]}, {provider: edge, pool: web, port: 90, hostnames: [shop.test/admin]}]}}}`
	w.walk(w.plan(next), "web", map[string]bool{}, func() { w.want(len(w.Groups["web"].Balancers), "1") })
	w.walk(w.plan(next), "", map[string]bool{}, func() {})
	w.want(w.Groups["web"].Balancers, "shop.test/admin")
}

func TestAServiceThatLosesItsPortAwaitsTheHeirOfItsName(t *testing.T) {
	const front = "web: {image: a}, front: {image: b, x-as: {hostnames: [shop.test:80]}"
	w := newWorld(t)
	w.run("web: {image: a, x-as: {hostnames: [shop.test:80]}}")
	w.want(w.plan(front+", depends_on: [web]}").Warnings, "unserved")
	w.walk(w.plan(front+"}"), "front", map[string]bool{}, func() { w.want(w.serversOf("shop.test/"), "web") })
	w.walk(w.plan(front+"}"), "", map[string]bool{}, func() {})
	w.want(w.serversOf("shop.test/"), "[front]")
}

func TestThePathOfAFailedReleaseFollowsARename(t *testing.T) {
	w := newWorld(t)
	w.run(release(layouts[0], 1))
	w.walk(w.plan(release(layouts[1], 2)), "api", map[string]bool{}, func() {})
	w.walk(w.plan(release(map[string]string{"site": "shop.test"}, 3)), "", map[string]bool{}, func() {})
	w.want(w.serversOf("shop.test/api/"), "[site]")
}

func TestAServiceStopsOnlyWhenTheHeirOfItsNameIsReady(t *testing.T) {
	const named = "image: a, x-as: {hostnames: [shop.test:80]}"
	w := newWorld(t)
	w.run("blue: {" + named + "}")
	w.Groups["blue"].DesiredCapacity = new(int32(1))
	w.want(w.plan("blue: {scale: 0, image: a, expose: [80]}, green: {"+named+"}").Turn("blue").Awaits, "green")
	w.want(w.plan("green: {scale: 0, "+named+"}").Warnings, "green, which runs no container")
}
