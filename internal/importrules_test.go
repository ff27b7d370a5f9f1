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
// Within the tree of volumes, each package is admitted only by its own name.
// Imports point downward only, so that each part can be read, tested and replaced
// knowing only what is below it.
type rule struct {
	pkg     string
	imports []string
	why     string
}

// The layers of pure functions over the state, and what everything above may use.
var (
	state     = []string{"internal/autoscaling", "internal/volumes", "internal/fsm"}
	engine    = with(state, "internal/disruption")
	decisions = append([]string{"internal/outcome", "internal/disruption", "internal/lifecycle", "internal/volumes/moves", "internal/volumes/backups", "internal/volumes/dumps", "internal/upkeep", "internal/reports", "internal/ownership", "internal/control", "internal/redact"}, state...)
)

// client is what the parts of asctl that call the API stand on.
var client = []string{"cmd/asctl/app", "cmd/asctl/client", "cmd/asctl/manifest", "cmd/asctl/output", "cmd/asctl/resource", "internal/autoscaling", "proto"}

var rules = []rule{
	{"internal/autoscaling", nil, "the vocabulary stands on nothing"},
	{"internal/volumes", []string{"internal/autoscaling"}, "where a group with volumes runs follows from records alone"},
	{"internal/volumes/dumps", nil, "asctl puts the commands into policies, and the leader runs them"},
	{"internal/fsm", []string{"internal/autoscaling"}, "the state knows records, not their writers"},
	{"internal/disruption", []string{"internal/autoscaling", "internal/fsm"}, "whether an instance may go follows from records and answers"},
	{"internal/lifecycle", engine, "the engine moves instances and activities; it does not know why"},
	{"internal/volumes/moves", with(engine, "internal/lifecycle"), "a volume's move is decided on the state; the keeper calls the hosts"},
	{"internal/volumes/backups", with(engine, "internal/lifecycle", "internal/volumes/moves", "internal/volumes/dumps"), "backups are decided on the state and a listing; the keeper runs restic"},
	{"internal/outcome", []string{"internal/autoscaling"}, "a verdict follows from counts alone"},
	{"internal/upkeep", with(engine, "internal/outcome", "internal/lifecycle", "internal/volumes/moves"), "what the service decides by itself needs no caller and no report"},
	{"internal/reports", with(engine, "internal/lifecycle"), "a report records what happened outside; it decides nothing"},
	{"internal/ownership", with(engine, "internal/lifecycle"), "who uses what follows from the state; requests and findings ask it"},
	{"internal/control", with(engine, "internal/lifecycle", "internal/volumes/moves", "internal/volumes/backups", "internal/ownership"), "requests are functions over the state; every API and the scheduler call them"},
	{"internal/redact", state, "the leader and the API hide the same values"},
	{"internal/plan", with(decisions, "internal/providers", "internal/metrics"), "the leader and the tests share one path to every decision"},
	{"internal/volumes/inspect", with(decisions, "internal/plan", "internal/providers"), "it judges what engines report, and calls none"},
	{"internal/volumes/keeper", with(decisions, "internal/volumes/inspect", "internal/plan", "internal/providers"), "it calls hosts for one term; it does not know the scheduler"},
	{"internal/simulate", []string{"internal/autoscaling"}, "it runs the leader's decisions in a model, without a server"},
	{"internal/control/controltest", with(decisions, "internal/plan"), "it drives all decisions in tests, by the leader's path"},
	{"internal/explain/readiness", []string{"internal/autoscaling"}, "the table judges facts, and reads no state"},
	{"internal/explain", decisions, "explanations follow from the state, by the functions that decide"},
	{"internal/winddown", decisions, "it orders the deletions of an ending cluster; the scheduler carries them out"},
	{"internal/alerting", with(state, "internal/explain"), "it decides which findings are told; it neither finds nor sends them"},
	{"internal/alerting/lookout", with(state, "internal/alerting"), "the leader's loop around those decisions"},
	{"internal/diskwatch", []string{"internal/autoscaling", "internal/explain", "internal/providers"}, "it measures hosts for a finding"},
	{"internal/access", []string{"internal/autoscaling", "proto"}, "permissions follow from grants and the API's methods"},
	{"internal/audit", nil, "it writes lines; it knows neither callers nor calls"},
	{"internal/requestlog", nil, "balancers write it and the API reads it; it knows neither"},
	{"internal/intake", nil, "it bounds connections and bytes for any server"},
	{"internal/certs", nil, "servers, clients and plugins read certificates in the same way"},
	{"internal/secret", []string{"internal/certs"}, "it reads secrets for servers and providers"},
	{"internal/pki", []string{"internal/certs", "internal/autoscaling", "internal/secret"}, "certificates identify nodes and clients; it knows neither servers nor the API"},
	{"internal/oidc", []string{"internal/certs", "internal/autoscaling"}, "tokens of issuers identify callers; it knows neither servers nor the API"},
	{"internal/bubble", nil, "it runs tests in virtual time"},
	{"internal/violation", nil, "servers and the CLI explain a broken rule in the same words"},
	{"internal/units", nil, "flags and files have the same units"},
	{"internal/version", nil, "every binary tells its version"},
	{"internal/webapp", nil, "it is what a user writes, with nothing of ours"},
	{"internal/throttle", nil, "it slows down any writer or transfer"},
	{"internal/heap", []string{"internal/beat", "internal/intake"}, "it knows how much is allocated, not for what"},
	{"internal/console", nil, "it serves files; the console is a client of the API"},
	{"internal/beat", nil, "any loop can wait for it"},
	{"internal/acme", with(state, "internal/certs", "internal/providers", "internal/secret"), "orders and pools meet in the state"},
	{"internal/acme/renewal", []string{"internal/autoscaling"}, "when to order follows from a record and the time"},
	{"internal/backup", with(state, "internal/secret", "internal/throttle"), "a backup is made of a state, wherever that comes from"},
	{"internal/backup/archive", nil, "clients check files without the state's code"},
	{"internal/layers", with(state, "internal/beat", "internal/throttle"), "it keeps the files that records name; it knows neither the API nor engines"},
	{"internal/cluster", with(state, "internal/beat", "internal/intake", "internal/pki", "internal/throttle"), "replication does not know what it replicates"},
	{"internal/metrics", []string{"internal/autoscaling", "internal/beat"}, "samples are not state"},
	{"internal/providers", []string{"internal/certs", "internal/autoscaling", "internal/heap", "internal/intake", "internal/requestlog", "internal/secret", "internal/units"}, "providers carry out, they decide nothing"},
	{"internal/providers/contracttest", []string{"internal/autoscaling", "internal/providers", "test/tier"}, "it tests providers, and knows which tests may run their programs"},
	{"internal/providers/hosttest", []string{"internal/providers", "test/tier"}, "it runs hosts for the tests that may have them"},
	{"internal/providers/libvirttest", []string{"internal/providers", "test/tier"}, "it runs libvirt for the tests that may have it"},
	{"internal/providers/mariadbtest", []string{"internal/providers", "test/tier"}, "it runs MariaDB for the tests that may have it"},
	{"internal/providers/postgrestest", []string{"internal/providers", "test/tier"}, "it runs PostgreSQL for the tests that may have it"},
	{"internal/providers/lxdtest", []string{"internal/providers", "test/tier"}, "it runs LXD for the tests that may have it"},
	{"internal/providers/compute/plugin", []string{"internal/providers", "internal/secret", "proto/provider"}, "it translates calls into those of another program"},
	{"internal/scheduler", with(decisions, "internal/plan", "internal/volumes/inspect", "internal/volumes/keeper", "internal/providers", "internal/metrics"), "the scheduler and the API meet in the state, not in each other"},
	{"internal/rpc", with(decisions, "internal/access", "internal/alerting", "internal/audit", "internal/beat", "internal/certs", "internal/console", "internal/pki", "internal/backup", "internal/explain", "internal/heap", "internal/intake", "internal/layers", "internal/metrics", "internal/oidc", "internal/requestlog", "internal/secret", "internal/violation", "proto"), "the API and the scheduler meet in the state, not in each other"},
	{"internal/rpc/dialects", []string{"internal/autoscaling", "internal/intake", "internal/rpc", "proto"}, "a dialect translates to v1, and reads no state by itself"},
	{"internal/rpc/convert", []string{"internal/autoscaling", "proto"}, "the server and the simulator read a message in the same way"},
	{"internal/server", []string{"internal", "proto"}, "only the composition root knows all parts"},
	{"proto", nil, "the API's messages stand on nothing"},
	{"plugin", []string{"internal/certs", "proto/provider"}, "authors of plug-ins import it; they need nothing else of ours"},
	{"cmd/asserver", []string{"internal/fsm", "internal/units", "internal/providers/configfile", "internal/webapp", "internal/heap", "internal/server", "internal/secret", "internal/version", "internal/providers/compute/process"}, "flags, environment, file and signals; nothing else (process: the starter is asserver itself)"},
	{"cmd/asctl", []string{"deploy", "internal/secret", "internal/certs", "examples", "internal/autoscaling", "internal/volumes", "internal/volumes/dumps", "internal/simulate", "internal/rpc/convert", "internal/backup/archive", "internal/pki", "internal/units", "internal/version", "internal/violation", "proto", "internal/providers", "internal/providers/compute/plugin"}, "the CLI is a pure client of the API, and of plug-ins and files of commands that it tests; certificates and their grants are made without a server"},
	{"cmd/asctl/changeset", with(client, "cmd/asctl/compose/apply", "cmd/asctl/compose/data", "internal/rpc/convert", "internal/simulate"), "it takes the steps of documents; it knows no command, and no order of services"},
	{"cmd/asctl/compose/driver", with(client, "cmd/asctl/changeset", "cmd/asctl/compose", "cmd/asctl/image", "internal/providers"), "it carries out a project's plan; it knows no command"},
	{"deploy", nil, "it embeds files of the package"},
	{"examples", nil, "it embeds manifests"},
	{"examples/demo", []string{"proto", "internal/console", "test/cluster/nodes", "internal/providers/dockertest", "internal/providers/libvirttest", "internal/providers/lxdtest", "internal/providers/postgrestest"}, "it runs binaries and calls the API"},
	{"examples/provider-shell", []string{"plugin", "proto/provider"}, "it is what a user writes, with the public package"},
	{"examples/receiver", nil, "it is what a user writes, with nothing of ours"},
	{"examples/trace", nil, "it writes a trace from a seed, with nothing of ours"},
	{"examples/webapp", []string{"internal/webapp"}, "it adds a database to the example application"},
	{"bench", []string{"bench/hpamodel", "internal", "proto", "test/cluster/nodes", "test/rig"}, "it measures the parts and the whole"},
	{"bench/quality", []string{"bench/hpamodel", "internal/autoscaling", "internal/simulate", "cmd/asctl/trace"},
		"it runs the simulator on files that asctl can read"},
	{"test/cluster/virtual", []string{"internal"}, "it runs whole clusters in one process"},
	{"test/cluster/nodes", []string{"internal/autoscaling", "internal/pki"}, "it runs binaries, and gives them certificates"},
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

// volumesTree has packages of several layers, so its root admits none of them.
const volumesTree = "internal/volumes"

func (r rule) admits(pkg string) bool {
	return slices.ContainsFunc(with(r.imports, r.pkg), func(listed string) bool {
		if listed == volumesTree {
			return pkg == listed
		}
		return within(pkg, listed)
	})
}

func TestTheRootOfATreeAdmitsNoPackageOfIt(t *testing.T) {
	for _, importer := range []string{volumesTree, "internal/lifecycle", "internal/control"} {
		if r, ok := ruleOf(importer); !ok || r.admits(volumesTree+"/keeper") {
			t.Errorf("%s has no rule, or may import the keeper", importer)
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
	"internal/autoscaling/hostplan", "internal/autoscaling/overload", "internal/autoscaling/phrase", "internal/autoscaling/formula", "internal/volumes",
	"internal/outcome", "internal/fsm", "internal/disruption", "internal/lifecycle", "internal/volumes/moves", "internal/volumes/backups", "internal/upkeep", "internal/reports", "internal/ownership",
	"internal/control", "internal/explain", "internal/explain/readiness", "internal/plan",
	"internal/redact", "internal/access", "internal/simulate", "internal/acme/renewal", "internal/winddown",
	"internal/volumes/inspect", "internal/volumes/dumps", "internal/alerting", "cmd/asctl/compose/translate", "cmd/asctl/compose/data", "cmd/asctl/compose/apply",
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
