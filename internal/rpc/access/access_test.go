package access

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/access/accesstest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var update = flag.Bool("update", false, "write the table in docs/security/access.md")

func TestDecisions(t *testing.T) {
	const web, api = "namespaces/default/groups/web", "namespaces/default/groups/api"
	for _, test := range []struct {
		grants     string
		permission pb.Permission
		resource   string
		want       Decision
	}{
		{"viewer@default", pb.Permission_VIEW, web, Allowed},
		{"viewer@default", pb.Permission_OPERATE, web, Denied},
		{"viewer@default", pb.Permission_VIEW, "namespaces/other/groups/web", Denied},
		{"viewer@default", pb.Permission_VIEW, "namespaces/default/configurations/web", Allowed},
		{"viewer@default operator@other", pb.Permission_OPERATE, web, Denied},
		{"operator@*", pb.Permission_OPERATE, web, Allowed},
		{"operator@*", pb.Permission_OPERATE, "hosts/sim/h1", Allowed},
		{"operator@default", pb.Permission_OPERATE, "hosts/sim/h1", Denied},
		{"admin@default", pb.Permission_ADMINISTER, "", Denied},
		{"admin@default", pb.Permission_ADMINISTER, "namespaces/default", Denied},
		{"admin@*", pb.Permission_ADMINISTER, "", Allowed},
		{"", pb.Permission_IDENTIFY, "", Allowed},
		{"admin@*/web", pb.Permission_ADMINISTER, "", Denied},
		{"editor@default/web", pb.Permission_EDIT, web, Allowed},
		{"editor@default/web", pb.Permission_EDIT, web + "/rules/add-two", Allowed},
		{"editor@default/web", pb.Permission_EDIT, api, Denied},
		{"editor@default/web", pb.Permission_EDIT, "namespaces/default", Denied},
		{"editor@default/web", pb.Permission_EDIT, "namespaces/default/configurations/web", Denied},
		{"editor@default/web+api", pb.Permission_EDIT, api, Allowed},
		{"executor@default/web/add-two", pb.Permission_EXECUTE, web + "/rules/add-two", Allowed},
		{"executor@default/web/add-two", pb.Permission_EXECUTE, web + "/rules/remove-two", Denied},
		{"executor@default/web/add-two", pb.Permission_EXECUTE, api + "/rules/add-two", Denied},
		{"executor@default/*/add-two", pb.Permission_EXECUTE, api + "/rules/add-two", Allowed},
		{"executor@default/web/add-two", pb.Permission_EXECUTE, web + "/rules/add-two/x", Denied},
		{"executor@default/web/add-two", pb.Permission_VIEW_ACTIVITY, web + "/activities/1", Own},
		{"executor@default/web/add-two", pb.Permission_VIEW_ACTIVITY, api + "/activities/1", Denied},
		{"viewer@default", pb.Permission_VIEW_ACTIVITY, web + "/activities/1", Allowed},
		{"viewer@default", pb.Permission_LIST, "namespaces/default", Allowed},
		{"viewer@default/web", pb.Permission_LIST, "namespaces/default", Part},
		{"viewer@default/web", pb.Permission_LIST, api, Denied},
		{"viewer@default", pb.Permission_LIST, "namespaces/other", Denied},
		{"viewer@default", pb.Permission_LIST, "namespaces/-", Part},
		{"viewer@*", pb.Permission_LIST, "namespaces/-", Allowed},
		{"viewer@default", pb.Permission_VIEW, "namespaces/-", Denied},
		{"viewer@default/web", pb.Permission_STATUS, "", Allowed},
		{"executor@*", pb.Permission_STATUS, "", Denied},
		{"", pb.Permission_STATUS, "", Denied},
	} {
		var grants []autoscaling.Grant
		for _, text := range strings.Fields(test.grants) {
			g, err := autoscaling.ParseGrant(text)
			if err != nil {
				t.Fatal(err)
			}
			grants = append(grants, g)
		}
		if got := Decide(grants, test.permission, test.resource); got != test.want {
			t.Errorf("%s, %s on %q: %d, want %d", test.grants, test.permission, test.resource, got, test.want)
		}
	}
}

func TestInstancesActForThemselvesOnly(t *testing.T) {
	const web = "namespaces/default/groups/web"
	for _, test := range []struct {
		permission pb.Permission
		resource   string
		want       Decision
	}{
		{pb.Permission_IDENTIFY, "", Allowed},
		{pb.Permission_VIEW_INSTANCE, web + "/instances/i-1", Allowed},
		{pb.Permission_VIEW_INSTANCE, web + "/instances/i-2", Denied},
		{pb.Permission_REPORT_INSTANCE, web + "/instances/i-1", Allowed},
		{pb.Permission_REPORT_INSTANCE, web, Own},
		{pb.Permission_WRITE_METRICS, web, Own},
		{pb.Permission_WRITE_METRICS, "namespaces/default/groups/api", Denied},
		{pb.Permission_VIEW, web + "/instances/i-1", Denied},
		{pb.Permission_OPERATE, web + "/instances/i-1", Denied},
		{pb.Permission_STATUS, "", Denied},
	} {
		if got := DecideInstance(web+"/instances/i-1", test.permission, test.resource); got != test.want {
			t.Errorf("%s on %q: %d, want %d", test.permission, test.resource, got, test.want)
		}
	}
}

func TestTheDocumentedTableIsCurrent(t *testing.T) {
	accesstest.CheckTable(t, "../../../docs/security/access.md", "go test ./internal/rpc/access -update", permissionTable(), *update)
}

// permissionTable has a row for each permission, with the roles that have it and the methods that need it.
func permissionTable() string {
	methods := map[pb.Permission][]string{}
	protoregistry.GlobalFiles.RangeFilesByPackage("autoscaling.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			service := f.Services().Get(i)
			for n := range service.Methods().Len() {
				m := service.Methods().Get(n)
				p := proto.GetExtension(m.Options(), pb.E_Permission).(pb.Permission)
				methods[p] = append(methods[p], string(m.Name()))
			}
		}
		return true
	})
	var table strings.Builder
	table.WriteString("| Permission | Roles | Methods |\n|---|---|---|\n")
	for number := range int32(len(pb.Permission_name)) {
		p := pb.Permission(number)
		if len(methods[p]) == 0 {
			continue
		}
		var roles []string
		for _, r := range RolesWith(p) {
			roles = append(roles, string(r))
		}
		if p == pb.Permission_IDENTIFY {
			roles = []string{"every known caller"}
		}
		slices.Sort(methods[p])
		fmt.Fprintf(&table, "| `%s` | %s | %s |\n", p, strings.Join(roles, ", "), strings.Join(methods[p], ", "))
	}
	return table.String()
}
