package control_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

func hosted(pool string, names ...string) autoscaling.BalancerRef {
	provider, pool, _ := strings.Cut(pool, "/")
	return autoscaling.BalancerRef{Provider: provider, Pool: pool, Port: 80, Weight: 1, Hostnames: names}
}

func wantRefusal(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(story.Describe(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestHostnamesAndHealthPathsAreChecked(t *testing.T) {
	s := sleepy{story.After("configuration web ports=80; group web min=0 max=5 configuration=web")}
	s.Platform.Pools["haproxy/web"] = assess.PoolStatus{HasHealthCheck: true, CannotHold: true}
	s.Platform.Pools["edge/tcp"] = assess.PoolStatus{HasHealthCheck: true, TCP: true}
	use := func(want string, balancers ...autoscaling.BalancerRef) {
		t.Helper()
		wantRefusal(t, s.edit(func(g *autoscaling.GroupSpec) { g.Balancers = balancers }), want)
	}
	for _, name := range []string{"a..b", ".a", "a..", "-a.b", "a.*.b", "*a.b", "*.*.b", "a b", "a\n", strings.Repeat("a", 64) + ".b"} {
		use("balancers[0].hostnames[1]: must be a name such as", hosted("edge/web", "ok", name))
	}
	for name, want := range map[string]string{
		"": "is required", "*": "gets all other names", "https://a.b": "leave out scheme", "a.b:443": "leave out scheme", "bücher.de": "xn--",
		strings.Repeat("a.", 130) + "b": "1 to 253 characters",
	} {
		use(want, hosted("edge/web", name))
	}
	use("a.b occurs more than once", hosted("edge/web", "a.b", "A.b."))
	use("hostnames: needs a balancer of type builtin", hosted("haproxy/web", "a.b"))
	use("has mode tcp", hosted("edge/tcp", "a.b"))
	checked := func(pool, path string) autoscaling.BalancerRef {
		b := hosted(pool)
		b.HealthPath = path
		return b
	}
	for _, path := range []string{"up", "http://a/up", "/a b", "/%zz", "/a\r\n", "*"} {
		use("health_path: must be a path", checked("edge/web", path))
	}
	use("health_path: needs a balancer of type builtin", checked("haproxy/web", "/up"))
	use("", checked("edge/tcp", "/up?deep=1"))
	use("balancers[1].port: is required", hosted("edge/web", "a.b"), autoscaling.BalancerRef{Provider: "edge", Pool: "web"})

	use("", hosted("edge/web", "*.Example.com", "Shop.Example.COM."))
	b := s.Group("web").Balancers[0]
	if !slices.Equal(b.Hostnames, []string{"*.example.com", "shop.example.com"}) || b.CheckHost() != "shop.example.com" {
		t.Errorf("stored %q, checked as %s", b.Hostnames, b.CheckHost())
	}
	if got := hosted("edge/web", "*.example.com").CheckHost(); got != "www.example.com" {
		t.Errorf("a wildcard is checked as %s", got)
	}
}

func TestANamespaceCannotTakeTheHostnameOfAnother(t *testing.T) {
	s := sleepy{story.After("configuration web ports=80; group web min=0 max=5 configuration=web")}
	s.Platform.Pools["edge/inner"] = assess.PoolStatus{HasHealthCheck: true}
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateNamespace(tx, control.CreateNamespaceRequest{NewMeta: control.NewMeta{ID: "other"}})
		return err
	})
	create := func(namespace, id string, b autoscaling.BalancerRef) error {
		return s.Do(func(tx *fsm.Tx) error {
			spec := autoscaling.DefaultGroupSpec()
			spec.Max, spec.Balancers = 1, []autoscaling.BalancerRef{b}
			_, err := s.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: namespace, NewMeta: control.NewMeta{ID: id}, Spec: spec})
			return err
		})
	}
	use := func(names ...string) error {
		return s.edit(func(g *autoscaling.GroupSpec) { g.Balancers = []autoscaling.BalancerRef{hosted("edge/web", names...)} })
	}
	const overlaps = "overlaps a host name that another namespace has in pool web of edge"
	wantRefusal(t, use("shop.example.com", "*.apps.example.org"), "")
	for _, name := range []string{"shop.example.com", "SHOP.example.com.", "*.example.com", "*.org", "a.b.apps.example.org", "*.a.apps.example.org"} {
		wantRefusal(t, create("other", "thief", hosted("edge/web", "free.test", name)), overlaps)
	}
	wantRefusal(t, create("other", "beside", hosted("edge/web", "example.com", "*.shop.example.com", "apps.example.org", "myapps.example.org")), "")
	wantRefusal(t, create("other", "inner", hosted("edge/inner", "shop.example.com")), "")
	wantRefusal(t, use("shop.example.com", "example.com"), "hostnames[1]: example.com "+overlaps)
	wantRefusal(t, create("default", "green", hosted("edge/web", "a.apps.example.org")), "")
	s.ExecAll("delete web; drive")
	wantRefusal(t, create("other", "heir", hosted("edge/web", "shop.example.com")), "")
}
