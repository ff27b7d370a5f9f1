package setup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// TestComposeHabits does what users of other tools for Compose files have reported as broken there.
func TestComposeHabits(t *testing.T) {
	tier.Soak(t, "compose")
	contracttest.NeedProgram(t, "nginx", "nginx")
	s := newSite(t, 1, 2, 3)
	s.needLimits()
	s.must(s.PushOfficial(s.Context(), "nginx:1", "python:3", "postgres:15", "redis:7"))
	projects, err := txtar.ParseFile("testdata/compose/habits.txtar")
	s.must(err)
	for _, f := range projects.Files {
		path := s.You.Path("/root/" + f.Name)
		s.must(os.MkdirAll(filepath.Dir(path), 0o755))
		s.must(os.WriteFile(path, f.Data, 0o644))
	}
	s.you(s.up())
	s.try("nginx stands in front of a program", (*site).nginxFollowsDeploys)
	s.try("values arrive as they were written", (*site).valuesArrive)
	s.try("a program exits until its database is there", func(s *site) {
		s.you(applyProject("early"))
		s.await(s.You, "asctl -n early instance logs web", `\(1 row\)`)
	})
	s.try("a database keeps its rows", (*site).databaseKeepsRows)
}

func applyProject(name string) string { return "asctl apply --wait -f " + name + "/compose.yaml" }

// nginxFollowsDeploys has an nginx that resolves the name only at its start, and a program that opens its port late.
func (s *site) nginxFollowsDeploys() {
	const name = "site.example.com"
	const get = "curl -fsS https://" + name
	s.must(s.Resolve(s.Context(), name, s.nodes...))
	s.you(applyProject("site"))
	s.await(s.You, get+"/ https://"+name+"/index.html", "^first\nstatic page$")
	defer s.startLoad(name)()
	s.you("sed -i s/first/second/ site/app.py; chmod 600 site/app.py; "+applyProject("site"), "configuration/proxy unchanged")
	s.you(get, "^second\n$")
	s.you("echo edited >site/html/index.html; "+applyProject("site"), "configuration/app unchanged")
	s.you(get+"/index.html", "^edited\n$")
	before := s.on(s.You, "asctl -n site instance list app -o name | sort")
	s.you("sed -i 's/replicas: 2/replicas: 3/' site/compose.yaml; " + applyProject("site"))
	s.match(s.on(s.You, "asctl -n site instance list app -o name | sort"), `^(\S+\s?){3}$`, before)
	s.you("sed -i 's/replicas: 3/replicas: 2/' site/compose.yaml; " + applyProject("site"))
	s.await(s.You, "asctl -n site instance list app -o name", `^(\S+\s?){2}$`)
}

func (s *site) valuesArrive() {
	apply := "FROM_SHELL=shell " + applyProject("values")
	s.you(apply)
	s.you(`asctl -n values instance exec show -- sh -c 'printf "%s\n" "$OVERRIDDEN" "$PRICE" "$FROM_SHELL" "$HASH" "$KEY"'`,
		`by the file\n\$5\nshell\n\$2y\$10\$a#b c\nline 1\nline 2\n$`)
	s.you("asctl -n values instance exec show -- cat /run/secrets/from_file /etc/other /etc/inline.conf /run/secrets/from_variable",
		"pa55word\npa55word\ntoken=t0ken\nt0ken")
	defer s.unchanged("asctl -n values instance list show -o name; asctl -n values secret list -o name", s.You)()
	for range 5 {
		s.you(apply, "configuration/show unchanged")
	}
}

func (s *site) databaseKeepsRows() {
	const psql = "asctl -n shop instance exec client -- psql -Atc "
	awaitRow := func() { s.await(s.You, psql+"'table orders'", "^42$") }
	s.you(applyProject("shop"))
	s.you(psql + "'create table orders as select 42'")
	s.you("asctl -n shop group refresh db --all --wait")
	awaitRow()
	for _, node := range s.nodes {
		s.on(node, "docker ps -q --filter volume=shop_data | xargs -r docker kill")
	}
	awaitRow()
	s.you("asctl delete --force --yes --wait -f shop/compose.yaml")
	s.you(applyProject("shop"))
	awaitRow()

	// The service gets another name, and keeps its volume.
	s.on(s.You, `sed -i 's/\bdb\b/postgres/' shop/compose.yaml`)
	s.exits("4", applyProject("shop"), "add --remove-orphans")
	awaitRow()
	s.you(applyProject("shop") + " --remove-orphans")
	awaitRow()
}
