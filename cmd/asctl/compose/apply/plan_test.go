package apply_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/load"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type world struct {
	*testing.T
	apply.Cluster
	request     apply.Request
	environment []string
}

func newWorld(t *testing.T) *world {
	host := &pb.Host{
		Name: "hosts/containers/h1", Provider: "containers", Schedulable: true, Allocatable: &pb.Host_Resources{CpuMillis: 2000},
	}
	return &world{T: t, Cluster: apply.Cluster{
		Namespace: &pb.Namespace{}, Hosts: []*pb.Host{host},
		Groups: map[string]*pb.Group{}, Configurations: map[string]*pb.Configuration{},
		Images: map[string]*pb.ImageFacts{"app": {}, "web": {}, "db": {Ports: []int32{5432}}},
	}}
}

func (w *world) translate(services string) *translate.Project {
	w.Helper()
	files := []load.File{{Name: "compose.yaml", Content: []byte("name: shop\nvolumes: {rows: , old: {external: true}}\nservices: {" + services + "}")}}
	in, err := load.Load(w.Context(), load.Options{Files: files, Directory: w.TempDir(), Environment: w.environment})
	if err != nil {
		w.Fatal(err)
	}
	o := w.request.Additions()
	o.Provider = apply.DefaultProvider
	o.Balancer = apply.DefaultBalancer
	o.Pool = apply.DefaultPool
	project, err := translate.Translate(in, o)
	if err != nil {
		w.Fatal(err)
	}
	return project
}

func (w *world) plan(services string) *apply.Plan {
	w.Helper()
	plan, err := apply.Make(w.translate(services), w.request, &w.Cluster)
	if err != nil {
		w.Fatal(err)
	}
	return plan
}

// run makes the services those that the cluster has.
func (w *world) run(services string) {
	for _, t := range w.plan(services).Turns {
		t.Group.Name = "namespaces/shop/groups/" + t.ID
		w.Groups[t.ID] = t.Group
		w.Configurations[t.ID] = t.Configuration
	}
}

// want checks that the messages have the text, or that there are none.
func (w *world) want(messages any, text string) {
	w.Helper()
	got := fmt.Sprint(messages)
	if !strings.Contains(got, text) || text == "" && got != "[]" {
		w.Errorf("got %s, want %q", got, text)
	}
}

func TestAServiceGetsThePortWithWhichAnotherNamesIt(t *testing.T) {
	for keys, want := range map[string][]int32{
		`command: "proxy --to=http://app:8000/api"`:         {8000},
		`command: [sh, -c, "server app:81;server app:80"]`:  {80, 81},
		`environment: {URL: "redis://:word@app:6379"}`:      {6379},
		`environment: {API_HOST: app, API_PORT: 9000}`:      {9000},
		`environment: {URL: "postgres://app:1234@db:5432"}`: nil,
		`environment: {A: "team/app:12", B: "app:12.1"}`:    nil,
		`environment: {A: "my-app:80", B: "app:99999"}`:     nil,
	} {
		p := newWorld(t).plan("app: {image: a}, db: {image: a}, web: {image: a, " + keys + "}")
		if got := slices.Concat(p.Turn("app").Configuration.Ports, p.Turn("db").Configuration.Ports); !slices.Equal(got, want) {
			t.Errorf("%s: ports %v, want %v", keys, got, want)
		}
	}
}

func TestOnlyHostsWithoutPrivatePortsAreCalledOpen(t *testing.T) {
	w := newWorld(t)
	w.Elsewhere = []*pb.Group{{Name: "namespaces/staging/groups/db"}}
	w.Hosts[0].PortsAddress = "10.0.0.11"
	w.Hosts = append(w.Hosts, &pb.Host{Provider: "containers", PortsAddress: "203.0.113.12", Public: true, PrivatePorts: true})
	p := w.plan("db: {image: a}")
	w.want(p.Notes, "open to all that reach their hosts at 10.0.0.11")
	w.want(p.Notes, "no firewall")
	w.Hosts[0].PrivatePorts = true
	p = w.plan("db: {image: a}")
	if said := fmt.Sprint(p.Notes, p.Warnings); strings.Contains(said, "are open") || strings.Contains(said, "no firewall") {
		t.Errorf("with private ports, the plan says %s", said)
	}
}

func TestTheFirstPlanAfterAnUpgradeAddsOnlyWhatRestartsNothing(t *testing.T) {
	const services = `app: {image: a}, db: {image: a, volumes: [rows:/data]},
  web: {image: a, command: "proxy app:80", x-as: {hostnames: [shop.example.com:80]}}`
	w := newWorld(t)
	w.run(services)
	w.Groups["app"].Failover = false
	w.Groups["app"].Rollout.Watch = nil
	w.Configurations["app"].Ports = nil
	p := w.plan(services)
	w.want(p.Warnings, "add expose: [80] to app")
	w.want(p.Turn("app").Configuration.Ports, "")
	w.want(p.Notes, "service app is now replaced")
	w.want(p.Turn("app").Group.Rollout.Watch, "[web]")
	w.want(p.Turn("db").Group.Rollout.Watch, "")
	w.run(services)
	w.want(w.plan(services).Notes, "")
}

func TestAFileCanRuleOutASecondContainer(t *testing.T) {
	for _, group := range []string{"failover: false", "exclusive: true", "replaceUnknown: false"} {
		if newWorld(t).plan("app: {image: a, x-as: {group: {" + group + "}}}").Turns[0].Group.Failover {
			t.Errorf("with %s, the service fails over", group)
		}
	}
}

func TestALossIsRefusedIfAFlagOrAFileIsMissing(t *testing.T) {
	const site = "web: {image: a, expose: [80], x-as: {hostnames: [shop.example.com]}}"
	const local = "web: {image: a, expose: [80], x-as: {hostnames: [localhost]}}"
	long := strings.Repeat("a", 200)
	for text, first := range map[string]apply.Request{
		"repeat -f prod.yaml":        {Files: []string{"prod.yaml"}},
		"repeat --env-file prod.env": {EnvFiles: []string{"prod.env"}},
		"-f " + long + "2;":          {Files: []string{long + "1", long + "2"}},
		"repeat --hostname web=www":  {Flags: translate.Options{Hostnames: []string{"web=www.example.com"}}},
	} {
		w := newWorld(t)
		w.IsDev = true
		w.request = first
		w.run(site)
		w.want(w.plan(local).Refusals, "")
		w.want(w.plan(local).Warnings, "loses the host name shop.example.com")
		w.request = apply.Request{}
		w.want(w.plan(local).Refusals, text)
	}
}

// Scripts drop a second name by leaving out its flag or its file.
func TestTheLossOfOneOfSeveralHostNamesGetsAWarning(t *testing.T) {
	const one = "web: {image: a, expose: [80], x-as: {hostnames: [shop.example.com]}}"
	const both = "web: {image: a, expose: [80], x-as: {hostnames: [shop.example.com, www.example.com]}}"
	for flag, first := range map[string]struct {
		services string
		request  apply.Request
	}{
		"-f www.yaml":                    {both, apply.Request{Files: []string{"www.yaml"}}},
		"--env-file www.env":             {both, apply.Request{EnvFiles: []string{"www.env"}}},
		"--hostname web=www.example.com": {one, apply.Request{Flags: translate.Options{Hostnames: []string{"web=www.example.com"}}}},
	} {
		w := newWorld(t)
		w.request = first.request
		w.run(first.services)
		w.request = apply.Request{}
		p := w.plan(one)
		w.want(p.Refusals, "")
		w.want(p.Warnings, "loses the host name www.example.com; to keep it, repeat "+flag)
	}
}

func TestNewValuesMustFitBesideTheSecretsThatExist(t *testing.T) {
	const services = "app: {image: a}"
	w := newWorld(t)
	w.SecretCount = translate.MaxSecrets - 1
	w.Secrets = map[string]apply.Secret{"old": {ID: "old-1", Exists: true}, "new": {ID: "new-1"}}
	w.want(w.plan(services).Refusals, "")
	w.Secrets["newer"] = apply.Secret{ID: "newer-1"}
	w.want(w.plan(services).Refusals, "would have 1001 secrets")
}

func TestANameThatIsSharedAlreadyStaysSo(t *testing.T) {
	const site = "web: {image: a, x-as: {hostnames: [shop.example.com:80]}}"
	w := newWorld(t)
	w.run(site)
	w.Elsewhere = []*pb.Group{{Name: "namespaces/staging/groups/web", Balancers: w.Groups["web"].Balancers}}
	w.want(w.plan(site).Refusals, "")
	w.want(w.plan(site).Warnings, "shares the visitors of shop.example.com with group web in namespace staging")
}

func TestTheWholeProjectIsHeldAgainstTheLimits(t *testing.T) {
	w := newWorld(t)
	var many []string
	for n := range 51 {
		many = append(many, fmt.Sprintf("s%d: {image: a, container_name: c%[1]d}", n))
	}
	w.want(w.plan(strings.Join(many, ", ")).Refusals, "102 service names")
	w.want(w.plan(strings.Join(many[:50], ", ")).Refusals, "")
	w.Namespace = &pb.Namespace{Quotas: map[string]int32{"groups": 2}, Usage: map[string]int32{"groups": 1}}
	w.want(w.plan(strings.Join(many[:2], ", ")).Refusals, "needs 3 groups")
}

func TestLimitsThatDoNotFitTheHostsGetAWarning(t *testing.T) {
	w := newWorld(t)
	w.want(w.plan("app: {image: a, cpus: 1.5}, web: {image: a, cpus: 1.5}").Warnings, "no capacity for web")
	w.want(w.plan("app: {image: a, cpus: 1, scale: 2}").Warnings, "a canary or a job of app")
	w.run("app: {image: a, cpus: 1.5}")
	w.Hosts[0].Allocated = &pb.Host_Resources{CpuMillis: 1500}
	w.Placement = map[string][]string{"app": {"h1"}}
	w.want(w.plan("app: {image: a, cpus: 2}").Warnings, "")
}

func TestThePlanSaysWhereThePortsAreOpen(t *testing.T) {
	w := newWorld(t)
	w.Hosts[0].PortsAddress = "203.0.113.7"
	w.want(w.plan("app: {image: a}").Notes, "reach their hosts at 203.0.113.7")
	w.Hosts[0].Public = true
	w.want(w.plan("app: {image: a}").Warnings, "public address of their hosts, 203.0.113.7")
}

func TestARenamedSharerStartsAfterItsPredecessor(t *testing.T) {
	const web = ", web: {image: a, volumes: [rows:/data]}"
	w := newWorld(t)
	w.run("db: {image: a, volumes: [rows:/data]}" + web)
	w.want(w.plan("app: {image: a, volumes: [rows:/data]}"+web).Warnings, "for a rename, add --remove-orphans")
	w.request.RemoveOrphans = true
	w.want(w.plan("app: {image: a, volumes: [rows:/data]}"+web).Deleted(apply.First), "[db]")
}

func TestAGroupRecordsItsDependencies(t *testing.T) {
	p := newWorld(t).plan("app: {image: app, depends_on: [db, web]}, db: {image: db}, web: {image: web}")
	if got := p.Turn("app").Group.Labels["compose-depends-on"]; got != "db,web" {
		t.Errorf("the label is %q", got)
	}
}
