package rpc_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	root, staging, shopToken = "admin@*", "editor@staging", "editor@default/shop"

	accepted, takesRequests, takesVolume = "", "take a share of the requests", "mount volume data of sim"
	webList                              = `access_lists {provider: "files" list: "web"}`
)

// tenants is a cluster with the namespaces default and staging. Resources are named NAMESPACE/ID and written in the
// text format of their messages. The provider sim has volumes, and counts as running on the nodes.
type tenants struct {
	*testing.T
	cluster *rpctest.Cluster
	api     rpctest.Clients
	policy  ownership.Policy
	header  metadata.MD // of the last change of a group
}

func newTenants(t *testing.T, configure ...func(*rpctest.Config)) *tenants {
	w := &tenants{T: t, policy: ownership.Policy{
		Pools: map[ownership.Name][]string{}, Lists: map[ownership.Name][]string{}, AccessControl: true,
		OnNodes: map[string]bool{"sim": true}, Locked: map[string]bool{}, Clouds: map[string][]string{},
		Volumes: map[string]func([]byte) map[string]bool{"sim": func(config []byte) (writable map[string]bool) {
			json.Unmarshal(config, &writable)
			return writable
		}},
	}}
	w.cluster = rpctest.Start(t, 1, append(configure, func(c *rpctest.Config) { c.V1.Operations.Ownership = w.policy })...)
	w.api = rpctest.NewClients(w.cluster.Nodes[0].Server.Channel())
	rpctest.OK[any](t)(w.api.CreateNamespace(as(root), &pb.CreateNamespaceRequest{NamespaceId: "staging", Namespace: &pb.Namespace{}}))
	return w
}

func inPool(settings string) string {
	return `balancers {provider: "edge" pool: "web" port: 80 ` + settings + "}"
}

func mounting(writable bool) string {
	return fmt.Sprintf(`provider_config {fields {key: "data" value {bool_value: %t}}}`, writable)
}

// parse fills m, and returns the parts of the name and a mask of the text's first field.
func (w *tenants) parse(name, text string, m proto.Message) (namespace, id string, mask *fieldmaskpb.FieldMask) {
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		w.Fatal(err)
	}
	namespace, id, _ = strings.Cut(name, "/")
	field, _, _ := strings.Cut(text, " ")
	return namespace, id, &fieldmaskpb.FieldMask{Paths: []string{strings.TrimSuffix(field, ":")}}
}

func (w *tenants) want(err error, refusal string) {
	w.Helper()
	if (err == nil) != (refusal == accepted) || !strings.Contains(fmt.Sprint(err), refusal) {
		w.Errorf("got %v, want %q", err, refusal)
	}
}

// group creates or updates a group, first in a dry run.
func (w *tenants) group(grants, name, text, refusal string) {
	w.Helper()
	for _, dry := range []bool{true, false} {
		g, ctx := &pb.Group{}, as(strings.Fields(grants)...)
		namespace, id, mask := w.parse(name, text, g)
		var err error
		if w.cluster.Nodes[0].View().GroupByID(namespace, id) == nil {
			if g.MaxSize == nil {
				g.MaxSize = new(int32(2))
			}
			_, err = w.api.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: "namespaces/" + namespace, GroupId: id, Group: g, ValidateOnly: dry})
		} else {
			g.Name = autoscaling.GroupResource(namespace, id)
			_, err = w.api.UpdateGroup(ctx, &pb.UpdateGroupRequest{Group: g, UpdateMask: mask, ValidateOnly: dry}, grpc.Header(&w.header))
		}
		w.want(err, refusal)
	}
}

func (w *tenants) configuration(grant, name, text, refusal string) {
	w.Helper()
	c := &pb.Configuration{}
	namespace, id, mask := w.parse(name, text, c)
	var err error
	if w.cluster.Nodes[0].View().ConfigurationByID(namespace, id) == nil {
		c.Provider = "sim"
		_, err = w.api.CreateConfiguration(as(grant), &pb.CreateConfigurationRequest{Parent: "namespaces/" + namespace, ConfigurationId: id, Configuration: c})
	} else {
		c.Name = autoscaling.ConfigurationResource(namespace, id)
		_, err = w.api.UpdateConfiguration(as(grant), &pb.UpdateConfigurationRequest{Configuration: c, UpdateMask: mask})
	}
	w.want(err, refusal)
}

func (w *tenants) rollback(grant, namespace, id, refusal string) {
	w.Helper()
	_, err := w.api.RollbackGroup(as(grant), &pb.RollbackGroupRequest{Name: autoscaling.GroupResource(namespace, id)})
	w.want(err, refusal)
}

func (w *tenants) token(id string, expires autoscaling.Time, grants ...string) {
	token := &autoscaling.Token{ID: id, Description: "ci", ExpireTime: expires}
	for _, text := range grants {
		token.Grants = append(token.Grants, rpctest.OK[autoscaling.Grant](w.T)(autoscaling.ParseGrant(text)))
	}
	w.cluster.Do(func(tx *fsm.Tx) error { tx.PutToken(token); return nil })
}

// warnings checks all findings of a kind that the grant sees.
func (w *tenants) warnings(grant, kind string, problems ...string) {
	w.Helper()
	list, err := w.api.ListFindings(as(grant), &pb.ListFindingsRequest{Parent: "namespaces/-", Filter: `kind = "` + kind + `"`})
	if err != nil || len(list.Findings) != len(problems) {
		w.Fatalf("got %v, %v, want %q", list, err, problems)
	}
	for n, f := range list.Findings {
		if f.Severity != pb.Finding_WARNING || !strings.Contains(f.Problem, problems[n]) {
			w.Errorf("got %v, want a warning with %q", f, problems[n])
		}
	}
}

func TestOwnersKeepTheirRequests(t *testing.T) {
	w := newTenants(t, withAuth)
	w.group(root, "default/site", inPool(""), accepted)
	w.group(root, "default/shop", "", accepted)
	w.group(shopToken, "default/shop", inPool("weight: 100"), takesRequests)
	w.group(shopToken, "default/shop", inPool("weight: 0"), takesRequests)
	w.group(shopToken, "default/shop", inPool(`hostnames: "shop.test"`), "whose requests another group gets")
	w.group(staging, "staging/site", inPool(""), takesRequests)
	w.group(staging, "staging/site", inPool(`hostnames: "staging.test"`), accepted)
	w.group(staging, "staging/site", inPool(`hostnames: "staging.test" weight: 9`), accepted)
	w.group(staging, "staging/site", inPool(""), takesRequests)

	w.group("editor@default/shop+site", "default/shop", inPool("weight: 2"), accepted)
	w.group(shopToken, "default/shop", inPool("weight: 2"), accepted)
	w.group(shopToken, "default/shop", inPool(`weight: 2 health_path: "/up"`), accepted)
	w.group(shopToken, "default/shop", inPool("weight: 3"), takesRequests)
	otherPort := strings.Replace(inPool(""), "80", "81", 1)
	w.group(shopToken, "default/shop", inPool("weight: 2")+otherPort, takesRequests)
	w.group(shopToken, "default/shop", otherPort, accepted)
	w.warnings(root, "REQUESTS_SHARED")
	w.token("1", 0, shopToken)
	w.warnings(root, "REQUESTS_SHARED", "with group site of namespace default", "with group shop of")
	w.warnings(shopToken, "REQUESTS_SHARED", "with a group that you may not see")
	w.group(staging+" editor@default", "staging/site", inPool(""), accepted)
}

func TestOwnersGetAClaimedHostnameBack(t *testing.T) {
	www := `hostnames: "www.site.test"`
	w := newTenants(t, withAuth)
	w.group(root, "default/site", inPool(""), accepted)
	w.group(staging, "staging/copy", inPool(www), accepted)
	w.warnings(root, "HOSTNAME_CLAIMED", "loses the requests for www.site.test in pool web of edge to group copy", "from group site")
	w.warnings("viewer@default", "HOSTNAME_CLAIMED", "some host names in pool web of edge to another namespace")
	w.warnings(staging, "HOSTNAME_CLAIMED", "from a group that you may not see")
	w.group("editor@default", "default/site", inPool(www), "overlaps")
	w.group(root, "default/site", inPool(www), accepted)
	if got := fmt.Sprint(w.header[rpc.HeaderWarning]); !strings.Contains(got, "www.site.test overlaps") {
		t.Errorf("warnings: %s", got)
	}
	w.group("editor@default", "default/site", inPool(www+` health_path: "/up"`), accepted)
	w.group(staging, "staging/copy", inPool(www+" weight: 2"), takesRequests)
	w.group(root, "staging/copy", "balancers: []", accepted)
	w.group(staging, "staging/copy", inPool(www), "overlaps")
	w.warnings(root, "HOSTNAME_CLAIMED")

	w = newTenants(t) // without access control
	w.group(root, "default/site", inPool(""), accepted)
	w.group(root, "staging/copy", inPool(www), accepted)
	w.group(root, "default/third", inPool(www), "overlaps")
	w.group(root, "default/site", inPool(www), accepted)
}

func TestOwnersOfPublicSuffixesDoNotExist(t *testing.T) {
	w := newTenants(t, withAuth)
	for _, name := range strings.Fields("*.com *.COM. *.co.uk *.uk *.za *.ck *.co.ck *.xn--p1ai *.dev *.nl") {
		w.group(root, "default/site", inPool(`hostnames: "`+name+`"`), "public suffix")
	}
	for _, name := range strings.Fields("*.example.com *.example.co.uk *.test *.localhost *.internal *.home.arpa *.github.io *.amazonaws.com *.www.ck com") {
		w.group(root, "default/site", inPool(`hostnames: "`+name+`"`), accepted)
	}
	w.cluster.Do(func(tx *fsm.Tx) error {
		g := *tx.GroupByID("default", "site")
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80, Weight: 1, Hostnames: []string{"*.com"}}}
		tx.PutGroup(&g)
		return nil
	})
	w.group(root, "default/site", inPool(`hostnames: ["*.com", "a.test"] weight: 2`), accepted)
	w.warnings(root, "PUBLIC_WILDCARD", "*.com")
}

func TestOwnersKeepTheirListsAndPools(t *testing.T) {
	w := newTenants(t, withAuth)
	w.group(root, "default/shop", "", accepted)
	w.group(shopToken, "default/shop", webList, accepted)
	w.group(staging, "staging/db", webList+inPool(""), accepted)
	w.group(shopToken, "default/shop", webList, accepted)
	w.warnings(staging, "ACCESS_LIST_SHARED", "with a group that you may not see")
	w.group(shopToken, "default/shop", "access_lists: []", accepted)
	w.group(shopToken, "default/shop", webList, "only other namespaces use")
	w.group("editor@default", "default/site", webList, accepted)
	w.group(shopToken, "default/shop", webList, accepted)

	w.policy.Lists[ownership.Name{Provider: "files", ID: "web"}] = []string{"default"}
	w.policy.Pools[ownership.Name{Provider: "edge", ID: "web"}] = []string{"default"}
	w.group(root, "staging/new", webList, "not for namespace staging")
	w.group(root, "staging/new", inPool(""), "not for namespace staging")
	w.group(staging, "staging/db", inPool(`hostnames: "a.test"`), "not for namespace staging")
	w.group(staging, "staging/db", inPool(`health_path: "/up"`), accepted)
	w.group(root, "default/new", webList+inPool(""), accepted)
	w.warnings(staging, "NAMESPACE_NOT_ALLOWED", "access list web", "pool web")
	w.warnings(root, "ACCESS_LIST_SHARED")
}

func TestOwnersKeepTheirVolumes(t *testing.T) {
	const db = `configuration {name: "db"}`
	w := newTenants(t, withAuth)
	w.configuration(root, "default/db", mounting(true), accepted)
	w.group(root, "default/db", db+" min_size: 1", accepted)
	w.group(root, "default/shop", "", accepted)
	w.group(shopToken, "default/shop", db, takesVolume)
	w.configuration(staging, "staging/db", mounting(true), accepted) // no group has it yet
	w.group(staging, "staging/db", db, takesVolume)
	w.configuration(staging, "staging/db", "provider_config {}", accepted)
	w.group(staging, "staging/db", db+" rollout {on_change: REFRESH}", accepted)
	w.configuration(staging, "staging/db", mounting(false), takesVolume)
	w.group(staging, "staging/db", `configuration {name: "db" version {number_value: 1}}`, takesVolume)
	w.configuration(staging, "staging/db", "default_version: 2", accepted)
	w.group(staging, "staging/usual", `configuration {name: "db" version {string_value: "DEFAULT"}}`, accepted)
	w.configuration(staging, "staging/db", "default_version: 1", takesVolume)

	w.configuration(root, "staging/db", mounting(false), accepted)
	w.warnings(root, "VOLUME_SHARED", "with group db of namespace staging", "with group db of namespace default")
	w.configuration(staging, "staging/db", `image: "v2"`, accepted)
	w.configuration(staging, "staging/db", mounting(true), takesVolume)
	w.configuration(staging, "staging/db", "provider_config {}", accepted)
	w.rollback(staging, "staging", "db", takesVolume)

	w.configuration(root, "default/db", "provider_config {}", accepted) // its instance still has the volume
	w.configuration(staging, "staging/db", mounting(true), takesVolume)
}

func TestOwnersOfVolumesOnOtherHostsAreNotAffected(t *testing.T) {
	w := newTenants(t, withAuth)
	w.cluster.Do(func(tx *fsm.Tx) error {
		for _, id := range []string{"a", "b"} {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: id, Zone: id, Settings: &autoscaling.HostSettings{Labels: map[string]string{"id": id}}})
		}
		return nil
	})
	w.configuration(root, "default/db", mounting(true), accepted)
	w.configuration(root, "staging/db", mounting(true), accepted)
	w.group(root, "default/db", `configuration {name: "db"} zones {zone: "a"}`, accepted)
	w.group(staging, "staging/db", `configuration {name: "db"} zones {zone: "b"}`, accepted)
	w.warnings(root, "VOLUME_SHARED")
	w.group(staging, "staging/db", "zones: []", takesVolume)
	w.configuration(staging, "staging/db", `host_selector {key: "id" value: "b"}`, accepted)
	w.group(staging, "staging/db", "zones: []", accepted)
	w.configuration(staging, "staging/db", "host_selector: []", takesVolume)
}

func TestOwnersOfNodesLearnOfTokensAndLockCommands(t *testing.T) {
	w := newTenants(t, withAuth)
	w.configuration(root, "default/app", `command: "app"`, accepted)
	w.configuration(root, "default/common", `command: "other"`, accepted)
	w.group(root, "default/shop", `configuration {name: "app"} rollout {on_change: REFRESH}`, accepted)
	w.group(root, "default/a", `configuration {name: "common"}`, accepted)
	w.group(root, "default/b", `configuration {name: "common"}`, accepted)
	w.token("1", 0, shopToken)
	w.token("2", 0, "admin@*/a", "editor@default/b")
	w.token("3", 0, "editor@default/a")
	w.token("4", 0, "operator@default/shop")
	w.token("5", 0, shopToken, "editor@default")
	w.token("6", 1, shopToken)
	const kind, locked = "TOKEN_RUNS_COMMANDS", "lock-commands"
	w.warnings(root, kind, "Token 1 (ci) of default/shop", "Token 2 (ci) of default/a+b")
	w.warnings("viewer@*", kind, "an administrator sees which")
	w.warnings(staging, kind)
	w.configuration(shopToken, "default/app", `command: "sh"`, accepted)

	w.policy.Locked["sim"] = true
	w.warnings(root, kind)
	w.rollback(shopToken, "default", "shop", locked)
	w.rollback("operator@default", "default", "shop", accepted)
	for _, change := range []string{`command: "id"`, `args: "-c"`, `env {key: "PATH" value: "/tmp"}`, "default_version: 2"} {
		w.configuration(shopToken, "default/app", change, locked)
	}
	w.group(shopToken, "default/shop", `configuration {name: "common"}`, locked)
	w.group(shopToken, "default/shop", `configuration {name: "app" version {number_value: 1}}`, locked)
	w.configuration(shopToken, "default/app", `command: "sh"`, accepted)
	w.configuration(shopToken, "default/app", "memory_mib: 64", accepted)
	w.configuration("editor@default", "default/app", `command: "id"`, accepted)
}

func TestOwnersOfVolumesAreFoundWithoutDecodingForEachGroup(t *testing.T) {
	const groups = 20
	w := newTenants(t, withAuth)
	w.configuration(root, "default/db", `provider_config {fields {key: "other" value {bool_value: true}}}`, accepted)
	w.configuration(root, "staging/db", mounting(false), accepted)
	for n := range groups {
		w.group(root, fmt.Sprint("default/g", n), `configuration {name: "db"} min_size: 1`, accepted)
		w.group(root, fmt.Sprint("staging/g", n), `configuration {name: "db"} min_size: 1`, accepted)
	}
	decode, decoded := w.policy.Volumes["sim"], 0
	w.policy.Volumes["sim"] = func(config []byte) map[string]bool { decoded++; return decode(config) }
	w.configuration(staging, "staging/db", mounting(true), accepted)
	if decoded >= groups {
		t.Errorf("three versions were decoded %d times", decoded)
	}
}

func TestOwnersKeepTheVolumesOfABorrowedConfiguration(t *testing.T) {
	w := newTenants(t, withAuth)
	w.configuration(root, "default/shop", "", accepted)
	w.configuration(root, "default/shop", mounting(true), accepted)
	w.group(root, "default/shop", `configuration {name: "shop" version {string_value: "DEFAULT"}}`, accepted)
	w.group(root, "default/db", "", accepted)
	w.group("editor@default/db", "default/db", `configuration {name: "shop"}`, accepted)
	w.configuration(shopToken, "default/shop", "default_version: 2", takesVolume)

	w.group(root, "default/db", `configuration {name: "shop" version {string_value: "DEFAULT"}}`, accepted)
	w.configuration(shopToken, "default/shop", "default_version: 2", accepted) // no group had the volume
}
