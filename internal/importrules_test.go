package internal_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/asctl/as/"

// A rule says which packages of this module a package may import, besides those
// below itself. It holds for everything below pkg that has no rule of its own.
// A package that is listed admits those below it, unless they are apart.
// Imports point downward only, so that each part can be read, tested and replaced
// knowing only what is below it.
type rule struct {
	pkg     string
	imports []string
	why     string
}

// The layers of pure functions over the state, and what everything above may use.
var (
	state    = []string{"internal/autoscaling", "internal/fsm"}
	holds    = with(state, "internal/core/disruption")
	readers  = with(holds, "internal/core/assess", assessed+"versions", assessed+"storage", assessed+"admission", assessed+"replace")
	engine   = with(readers, "internal/core/lifecycle")
	deciders = []string{
		"internal/core/outcome", "internal/core/judge", "internal/core/moves", "internal/core/backups", "internal/core/upkeep",
		"internal/core/ownership", "internal/core/control",
	}
	decisions = slices.Concat(engine, deciders, []string{"internal/core/reports", "internal/core/redact"})
)

const assessed = "internal/core/assess/"

// client is what the parts of asctl that call the API stand on.
var client = []string{"cmd/asctl/app", "cmd/asctl/client", "cmd/asctl/manifest", "cmd/asctl/output", "cmd/asctl/resource", "internal/autoscaling", "proto"}

var rules = []rule{
	{"internal/autoscaling", nil, "the vocabulary stands on nothing"},
	{"internal/autoscaling/volumes", []string{"internal/autoscaling"}, "where a group with volumes runs follows from records alone"},
	{"internal/autoscaling/dumps", nil, "asctl puts the commands into policies, and the leader runs them"},
	{"internal/fsm", []string{"internal/autoscaling"}, "the state knows records, not their writers"},
	{"internal/core/disruption", []string{"internal/autoscaling", "internal/fsm"}, "whether an instance may go follows from records and answers"},
	{"internal/core/assess", holds, "questions about groups and instances follow from the state"},
	{assessed + "versions", with(holds, "internal/core/assess"), "what a group runs does not depend on where"},
	{assessed + "storage", with(holds, "internal/core/assess", assessed+"versions"), "who has the data does not depend on who has room"},
	{assessed + "admission", with(holds, "internal/core/assess", assessed+"versions", assessed+"storage"), "a launch fits whatever it replaces"},
	{assessed + "replace", readers, "the order of a replacement follows from what fits"},
	{"internal/core/lifecycle", engine, "the engine moves instances and activities; it does not know why"},
	{"internal/core/moves", engine, "a volume's move is decided on the state; the keeper calls the hosts"},
	{"internal/core/backups", with(engine, "internal/core/moves"), "backups are decided on the state and a listing; the keeper runs restic"},
	{"internal/core/outcome", []string{"internal/autoscaling"}, "a verdict follows from counts alone"},
	{"internal/core/judge", with(readers, "internal/core/outcome"), "a verdict on a version follows from evidence; the refresh acts on it"},
	{"internal/core/upkeep", with(engine, "internal/core/outcome", "internal/core/judge", "internal/core/moves"), "what the service decides by itself needs no caller and no report"},
	{"internal/core/reports", engine, "a report records what happened outside; it decides nothing"},
	{"internal/core/ownership", readers, "who uses what follows from the state; requests and findings ask it"},
	{"internal/core/control", with(engine, "internal/core/moves", "internal/core/backups", "internal/core/ownership"), "requests are functions over the state; every API and the scheduler call them"},
	{"internal/core/redact", state, "the leader and the API hide the same values"},
	{"internal/core/plan", with(decisions, "internal/providers", "internal/metrics"), "the leader and the tests share one path to every decision"},
	{"internal/core/inspect", with(decisions, "internal/core/plan", "internal/providers"), "it judges what engines report, and calls none"},
	{"internal/scheduler/keeper", with(decisions, "internal/core/inspect", "internal/core/plan", "internal/providers"), "it calls hosts for one term; it does not know the scheduler"},
	{"internal/simulate", []string{"internal/autoscaling"}, "it runs the leader's decisions in a model, without a server"},
	{"internal/core/control/controltest", with(decisions, "internal/core/plan"), "it drives all decisions in tests, by the leader's path"},
	{"internal/explain/readiness", []string{"internal/autoscaling"}, "the table judges facts, and reads no state"},
	{"internal/explain", slices.Concat(readers, deciders), "explanations follow from the state, by the functions that decide; they write nothing"},
	{"internal/explain/explaintest", with(decisions, "internal/explain"), "it checks explanations against what the engine does"},
	{"internal/core/winddown", decisions, "it orders the deletions of an ending cluster; the scheduler carries them out"},
	{"internal/explain/alerting", with(state, "internal/explain"), "it decides which findings are told; it neither finds nor sends them"},
	{"internal/scheduler/lookout", with(state, "internal/explain/alerting"), "the leader's loop around those decisions"},
	{"internal/scheduler/diskwatch", []string{"internal/autoscaling", "internal/explain", "internal/providers"}, "it measures hosts for a finding"},
	{"internal/rpc/access", []string{"internal/autoscaling", "proto"}, "permissions follow from grants and the API's methods"},
	{"internal/rpc/audit", nil, "it writes lines; it knows neither callers nor calls"},
	{"internal/sys/requestlog", nil, "balancers write it and the API reads it; it knows neither"},
	{"internal/sys/intake", nil, "it bounds connections and bytes for any server"},
	{"internal/trust/certs", nil, "servers, clients and plugins read certificates in the same way"},
	{"internal/trust/secret", []string{"internal/trust/certs"}, "it reads secrets for servers and providers"},
	{"internal/trust/pki", []string{"internal/trust/certs", "internal/autoscaling", "internal/trust/secret"}, "certificates identify nodes and clients; it knows neither servers nor the API"},
	{"internal/rpc/oidc", []string{"internal/trust/certs", "internal/autoscaling"}, "tokens of issuers identify callers; it knows neither servers nor the API"},
	{"internal/sys/bubble", nil, "it runs tests in virtual time"},
	{"internal/rpc/violation", nil, "servers and the CLI explain a broken rule in the same words"},
	{"internal/sys/units", nil, "flags and files have the same units"},
	{"internal/sys/version", nil, "every binary tells its version"},
	{"internal/server/webapp", nil, "it is what a user writes, with nothing of ours"},
	{"internal/sys/throttle", nil, "it slows down any writer or transfer"},
	{"internal/sys/heap", []string{"internal/sys/beat", "internal/sys/intake"}, "it knows how much is allocated, not for what"},
	{"internal/rpc/console", nil, "it serves files; the console is a client of the API"},
	{"internal/sys/beat", nil, "any loop can wait for it"},
	{"internal/scheduler/acme", with(state, "internal/trust/certs", "internal/providers", "internal/trust/secret"), "orders and pools meet in the state"},
	{"internal/scheduler/acme/renewal", []string{"internal/autoscaling"}, "when to order follows from a record and the time"},
	{"internal/cluster/backup", with(state, "internal/trust/secret", "internal/sys/throttle"), "a backup is made of a state, wherever that comes from"},
	{"internal/cluster/backup/archive", nil, "clients check files without the state's code"},
	{"internal/cluster/layers", with(state, "internal/sys/beat", "internal/sys/throttle"), "it keeps the files that records name; it knows neither the API nor engines"},
	{"internal/cluster", with(state, "internal/sys/beat", "internal/sys/intake", "internal/trust/pki", "internal/sys/throttle"), "replication does not know what it replicates"},
	{"internal/metrics", []string{"internal/autoscaling", "internal/sys/beat"}, "samples are not state"},
	{"internal/providers", []string{"internal/trust/certs", "internal/autoscaling", "internal/sys/heap", "internal/sys/intake", "internal/sys/requestlog", "internal/trust/secret", "internal/sys/units"}, "providers carry out, they decide nothing"},
	{"internal/providers/contracttest", []string{"internal/autoscaling", "internal/providers", "test/tier"}, "it tests providers, and knows which tests may run their programs"},
	{"internal/providers/hosttest", []string{"internal/providers", "test/tier"}, "it runs hosts for the tests that may have them"},
	{"internal/providers/libvirttest", []string{"internal/providers", "test/tier"}, "it runs libvirt for the tests that may have it"},
	{"internal/providers/mariadbtest", []string{"internal/providers", "test/tier"}, "it runs MariaDB for the tests that may have it"},
	{"internal/providers/postgrestest", []string{"internal/providers", "test/tier"}, "it runs PostgreSQL for the tests that may have it"},
	{"internal/providers/lxdtest", []string{"internal/providers", "test/tier"}, "it runs LXD for the tests that may have it"},
	{"internal/providers/compute/plugin", []string{"internal/providers", "internal/trust/secret", "proto/provider"}, "it translates calls into those of another program"},
	{"internal/scheduler", with(decisions, "internal/core/plan", "internal/core/inspect", "internal/scheduler/keeper", "internal/providers", "internal/metrics"), "the scheduler and the API meet in the state, not in each other"},
	{"internal/rpc", with(decisions, "internal/explain", "internal/explain/alerting", "internal/sys", "internal/trust", "internal/cluster/backup", "internal/cluster/layers", "internal/metrics", "proto"), "the API and the scheduler meet in the state, not in each other"},
	{"internal/rpc/dialects", []string{"internal/autoscaling", "internal/sys/intake", "internal/rpc", "proto"}, "a dialect translates to v1, and reads no state by itself"},
	{"internal/rpc/convert", []string{"internal/autoscaling", "proto"}, "the server and the simulator read a message in the same way"},
	{"internal/server", []string{"internal", "proto"}, "only the composition root knows all parts"},
	{"proto", nil, "the API's messages stand on nothing"},
	{"plugin", []string{"internal/trust/certs", "proto/provider"}, "authors of plug-ins import it; they need nothing else of ours"},
	{"cmd/asserver", []string{"internal/fsm", "internal/sys/units", "internal/providers/configfile", "internal/server/webapp", "internal/sys/heap", "internal/server", "internal/trust/secret", "internal/sys/version", "internal/providers/compute/process"}, "flags, environment, file and signals; nothing else (process: the starter is asserver itself)"},
	{"cmd/asctl", []string{"deploy", "internal/trust/secret", "internal/trust/certs", "examples", "internal/autoscaling", "internal/simulate", "internal/rpc/convert", "internal/cluster/backup/archive", "internal/trust/pki", "internal/sys/units", "internal/sys/version", "internal/rpc/violation", "proto", "internal/providers", "internal/providers/compute/plugin"}, "the CLI is a pure client of the API, and of plug-ins and files of commands that it tests; certificates and their grants are made without a server"},
	{"cmd/asctl/changeset", with(client, "cmd/asctl/compose/apply", "cmd/asctl/compose/data", "internal/rpc/convert", "internal/simulate"), "it takes the steps of documents; it knows no command, and no order of services"},
	{"cmd/asctl/compose/driver", with(client, "cmd/asctl/changeset", "cmd/asctl/compose", "cmd/asctl/image", "internal/providers"), "it carries out a project's plan; it knows no command"},
	{"deploy", nil, "it embeds files of the package"},
	{"examples", nil, "it embeds manifests"},
	{"examples/demo", []string{"proto", "internal/rpc/console", "test/cluster/nodes", "internal/providers/dockertest", "internal/providers/libvirttest", "internal/providers/lxdtest", "internal/providers/postgrestest"}, "it runs binaries and calls the API"},
	{"examples/provider-shell", []string{"plugin", "proto/provider"}, "it is what a user writes, with the public package"},
	{"examples/receiver", nil, "it is what a user writes, with nothing of ours"},
	{"examples/trace", nil, "it writes a trace from a seed, with nothing of ours"},
	{"examples/webapp", []string{"internal/server/webapp"}, "it adds a database to the example application"},
	{"bench", []string{"bench/hpamodel", "internal", "proto", "test/cluster/nodes", "test/rig"}, "it measures the parts and the whole"},
	{"bench/quality", []string{"bench/hpamodel", "internal/autoscaling", "internal/simulate", "cmd/asctl/trace"},
		"it runs the simulator on files that asctl can read"},
	{"test/cluster/virtual", []string{"internal"}, "it runs whole clusters in one process"},
	{"test/cluster/nodes", []string{"internal/autoscaling", "internal/trust/pki"}, "it runs binaries, and gives them certificates"},
	{"test/cluster/register", nil, "it checks histories"},
	{"test/clouds", nil, "it runs binaries against clouds, behind a faulty proxy"},
	{"test/deploytest", []string{"test/cluster/nodes"}, "it deploys as a user does, with asctl"},
	{"test/dialects", nil, "it calls nodes from outside, with the clouds' clients"},
	{"test/nemesis", nil, "it attacks clusters from outside"},
	{"test/days", nil, "it has only tests, which judge scaling by the API"},
	{"test/removals", nil, "it has only tests, which record removals as golden stories"},
	{"test/month", nil, "it uses asctl as a person does, and knows nothing of the code"},
	{"test/transcript", nil, "it compares text"},
	{"test/tier", nil, "any test states its tier"},
	{"test/binaries", nil, "it builds the programs that tests run"},
	{"test/rig", nil, "it boots machines with programs that are not ours"},
	{"test/containers", []string{"internal/providers/contracttest", "internal/providers/dockertest", "internal/providers/hosttest", "test/cluster/nodes", "test/deploytest"},
		"it runs binaries and containers"},
	{"test/compose", []string{"internal/providers/contracttest", "internal/providers/dockertest", "internal/providers/hosttest", "test/cluster/nodes"},
		"it compares the containers of asctl with those of Docker Compose"},
	{"test/programs", []string{"internal/providers/contracttest", "internal/providers/dockertest", "internal/providers/hosttest", "test/cluster/nodes"},
		"it runs binaries, and servers that are not ours"},
	{"test/vms", []string{"internal/providers/hosttest", "internal/providers/libvirttest", "test/cluster/nodes"}, "it runs binaries and virtual machines"},
}

func with(packages []string, more ...string) []string { return slices.Concat(packages, more) }

// apart are the packages that stand on the one above them, or beside it. Only their own name admits them.
var apart = []string{
	assessed + "versions", assessed + "storage", assessed + "admission", assessed + "replace",
	"internal/cluster/backup", "internal/cluster/layers", "internal/explain/alerting",
	"internal/scheduler/acme", "internal/scheduler/diskwatch", "internal/scheduler/keeper", "internal/scheduler/lookout",
}

func (r rule) admits(pkg string) bool {
	return slices.ContainsFunc(with(r.imports, r.pkg), func(listed string) bool {
		isApart := func(root string) bool { return within(pkg, root) && !within(listed, root) }
		return within(pkg, listed) && (listed == "internal" || !slices.ContainsFunc(apart, isApart))
	})
}

func TestAPackageThatIsApartIsAdmittedOnlyByName(t *testing.T) {
	for importer, want := range map[string]bool{
		"internal/core/assess": false, assessed + "storage": false, assessed + "replace": true, "internal/server": true,
	} {
		if r, _ := ruleOf(importer); r.admits(assessed+"admission") != want {
			t.Errorf("%s may import admission: %t, want %t", importer, !want, want)
		}
	}
}

// ruleOf returns the rule of the package or of the nearest package above it that
// has one.
func ruleOf(pkg string) (found rule, ok bool) {
	for _, r := range rules {
		if within(pkg, r.pkg) && len(r.pkg) > len(found.pkg) {
			found, ok = r, true
		}
	}
	return found, ok
}

// pure packages take time and ids as arguments and touch nothing outside.
var pure = []string{
	"internal/autoscaling", "internal/autoscaling/text", "internal/autoscaling/note", "internal/autoscaling/scaling", "internal/autoscaling/placement",
	"internal/autoscaling/hostplan", "internal/autoscaling/overload", "internal/autoscaling/phrase", "internal/autoscaling/formula", "internal/autoscaling/volumes",
	"internal/core/outcome", "internal/core/judge", "internal/fsm", "internal/core/disruption", "internal/core/lifecycle", "internal/core/moves", "internal/core/backups", "internal/core/upkeep", "internal/core/reports", "internal/core/ownership",
	"internal/core/assess", assessed + "versions", assessed + "storage", assessed + "admission", assessed + "replace",
	"internal/core/control", "internal/explain", "internal/explain/readiness", "internal/core/plan",
	"internal/core/redact", "internal/rpc/access", "internal/simulate", "internal/scheduler/acme/renewal", "internal/core/winddown",
	"internal/core/inspect", "internal/autoscaling/dumps", "internal/explain/alerting", "cmd/asctl/compose/translate", "cmd/asctl/compose/data", "cmd/asctl/compose/apply",
}

// impure are the imports that pure packages do not have; "pkg.Name" forbids one
// name of a package.
var impure = []string{
	"context", "os", "os/exec", "net", "net/http", "log", "log/slog", "math/rand", "crypto/rand", "sync/errgroup",
	"github.com/hashicorp/go-hclog", "time.Now", "time.Since", "time.Until", "time.Sleep", "time.After", "time.AfterFunc", "time.NewTimer", "time.NewTicker", "time.Tick",
}

// seeded are the names of math/rand/v2 that pure packages may use: their numbers follow from a seed.
var seeded = []string{"New", "NewPCG", "Rand"}

func TestImportsPointDownward(t *testing.T) {
	for _, f := range sources(t) {
		rule, ok := ruleOf(f.pkg)
		if !ok {
			t.Errorf("%s: package %s has no rule; add one that says what it may import, and why", f.name, f.pkg)
			continue
		}
		for _, imported := range f.imports {
			ours, is := strings.CutPrefix(imported, module)
			if !is || rule.admits(ours) {
				continue
			}
			t.Errorf("%s imports %s; %s must not: %s", f.name, ours, rule.pkg, rule.why)
		}
	}
}

func TestPurePackagesHaveNoClockRandomIOOrGoroutine(t *testing.T) {
	for _, f := range sources(t) {
		if !slices.ContainsFunc(pure, func(p string) bool { return f.pkg == p }) {
			continue
		}
		for _, imported := range f.imports {
			if slices.Contains(impure, imported) {
				t.Errorf("%s imports %s; %s is pure: replay, simulation and tests depend on it", f.name, imported, f.pkg)
			}
		}
		ast.Inspect(f.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: a goroutine in %s, which is pure", f.fset.Position(n.Pos()), f.pkg)
			case *ast.SelectorExpr:
				if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "rand" && !slices.Contains(seeded, n.Sel.Name) {
					t.Errorf("%s: rand.%s in %s, which is pure", f.fset.Position(n.Pos()), n.Sel.Name, f.pkg)
				}
				if x, ok := n.X.(*ast.Ident); ok && slices.Contains(impure, x.Name+"."+n.Sel.Name) {
					t.Errorf("%s: %s.%s in %s, which is pure: pass the time in", f.fset.Position(n.Pos()), x.Name, n.Sel.Name, f.pkg)
				}
			}
			return true
		})
	}
}

func TestNoPackageIsNamedForNothing(t *testing.T) {
	for _, f := range sources(t) {
		switch path.Base(f.pkg) {
		case "util", "utils", "common", "helpers", "types", "model", "models", "shared", "misc":
			t.Errorf("%s: a package is a noun of the domain or of the edge that it guards", f.name)
		}
	}
}

func TestOnlyTheCodecUsesUnsafe(t *testing.T) {
	for _, f := range sources(t) {
		if f.pkg != "internal/fsm/codec" && slices.Contains(f.imports, "unsafe") {
			t.Errorf("%s imports unsafe; only internal/fsm/codec may, where tests compare every result with the library's", f.name)
		}
	}
}

type source struct {
	name, pkg string // both relative to the module, with slashes
	imports   []string
	file      *ast.File
	fset      *token.FileSet
}

// sources are the module's Go files, tests and generated code left out.
func sources(t *testing.T) []source {
	t.Helper()
	var found []source
	err := filepath.WalkDir("..", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			switch entry.Name() {
			case ".git", "bin", "var", "node_modules", "testdata", "tools":
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go") || strings.HasSuffix(name, ".pb.gw.go") {
			return nil
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		relative, err := filepath.Rel("..", name)
		if err != nil {
			return err
		}
		s := source{name: filepath.ToSlash(relative), file: file, fset: fset}
		s.pkg = path.Dir(s.name)
		for _, i := range file.Imports {
			imported, err := strconv.Unquote(i.Path.Value)
			if err != nil {
				return err
			}
			s.imports = append(s.imports, imported)
		}
		found = append(found, s)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func within(pkg, prefix string) bool { return pkg == prefix || strings.HasPrefix(pkg, prefix+"/") }
