package control_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

const webWithoutPool = "configuration web ports=80; group web min=0 max=5 configuration=web"

// routed returns an entry with names that are served and names that are redirected, each separated by spaces.
func routed(served, redirected string) autoscaling.BalancerRef {
	b := hosted("edge/web", strings.Fields(served)...)
	b.RedirectHostnames = strings.Fields(redirected)
	return b
}

func (s sleepy) route(entries ...autoscaling.BalancerRef) error {
	return s.edit(func(g *autoscaling.GroupSpec) { g.Balancers = entries })
}

func (s sleepy) createRouted(namespace, id string, b autoscaling.BalancerRef) error {
	return s.Do(func(tx *fsm.Tx) error {
		spec := autoscaling.DefaultGroupSpec()
		spec.Max = 1
		spec.Balancers = []autoscaling.BalancerRef{b}
		request := control.CreateGroupRequest{Namespace: namespace, NewMeta: control.NewMeta{ID: id}, Spec: spec}
		_, err := s.Ops.CreateGroup(tx, request)
		return err
	})
}

func TestPrefixesAndRedirectsAreChecked(t *testing.T) {
	s := sleepy{story.After(webWithoutPool)}
	for path := range strings.FieldsSeq("// //api /api// /a//b /. /a/../b /a%2fb /a?b /a#b /a,b /ü") {
		wantRefusal(t, s.route(routed("a.test"+path, "")), "hostnames[0]: must have a path such as /api")
	}
	for _, c := range []struct{ served, redirected, want string }{
		{"a.test/api/*", "", "/api covers all that is below it"},
		{"/api", "", "a path follows a name"},
		{"a.test:80/api", "", "leave out scheme and port"},
		{"a.test/" + strings.Repeat("a", 255), "", "a path of 256 characters"},
		{"a.test/api A.test/api/", "", "a.test/api occurs more than once"},
		{"*.com/api", "", "public suffix"},
		{"", "www.test", "redirect_hostnames: needs a name in hostnames"},
		{"*.a.test", "www.test", "redirect_hostnames: needs a name in hostnames"},
		{"a.test", "www.test/a", "without scheme, wildcard or path"},
		{"a.test", "*.a.test", "without scheme, wildcard or path"},
		{"a.test", "www..test", "redirect_hostnames[0]: must be a name such as"},
		{"a.test", "www.test WWW.test", "occurs more than once"},
		{"a.test/api", "A.test", "redirect_hostnames[0]: a.test is in hostnames too"},
		{"*.a.test/x A.test./API/ a.test/b b.test/", "WWW.a.test.", ""},
	} {
		wantRefusal(t, s.route(routed(c.served, c.redirected)), c.want)
	}
	b := s.Group("web").Balancers[0]
	if want := strings.Fields("*.a.test/x a.test/API a.test/b b.test www.a.test"); !slices.Equal(b.ClaimedNames(), want) {
		t.Errorf("stored %q", b.ClaimedNames())
	}
	if want := strings.Fields("*.a.test a.test b.test www.a.test"); !slices.Equal(b.Hosts(), want) {
		t.Errorf("certificates are for %q", b.Hosts())
	}
	if b.CheckHost() != "a.test" || routed("*.a.test/x", "").CheckHost() != "www.a.test" {
		t.Errorf("checked as %s", b.CheckHost())
	}
	second := routed("www.test/api", "")
	second.Port = 81
	wantRefusal(t, s.route(routed("a.test", "www.test"), second), "www.test is in hostnames too")
}

func TestAHostHasOneNamespaceAndOneUse(t *testing.T) {
	s := sleepy{story.After(webWithoutPool + "; quotas hostnames=3")}
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateNamespace(tx, control.CreateNamespaceRequest{NewMeta: control.NewMeta{ID: "other"}})
		return err
	})
	wantRefusal(t, s.route(routed("shop.test docs.test/v1", "www.test")), "")
	const overlaps = " overlaps a host name that another namespace has"
	for _, c := range []struct{ namespace, served, redirected, want string }{
		{"other", "shop.test/api", "", "hostnames[0]: shop.test/api is a path of shop.test, which another namespace has"},
		{"other", "docs.test/v2", "", "is a path of docs.test, which another namespace has"},
		{"other", "docs.test/v1", "", overlaps},
		{"other", "docs.test", "", overlaps},
		{"other", "*.test/api", "", overlaps},
		{"other", "www.test", "", overlaps},
		{"other", "blog.test", "docs.test", "redirect_hostnames[0]: docs.test" + overlaps},
		{"default", "www.test/api", "", "hostnames[0]: group web redirects www.test in pool web of edge"},
		{"default", "shop.test", "docs.test", "redirect_hostnames[0]: group web serves docs.test"},
		{"default", "shop.test", "old.test", "quota hostnames"},
		{"default", "shop.test/api shop.test/admin docs.test/v1", "www.test", ""},
	} {
		wantRefusal(t, s.createRouted(c.namespace, "api", routed(c.served, c.redirected)), c.want)
	}
}
