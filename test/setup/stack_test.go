package setup_test

import (
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	applyStack     = "asctl apply -f stack.yaml --wait"
	explainWorkers = "asctl explain group worker --verbose | tr -s ' \\n' ' '"
	getShop        = "curl -fsS https://" + shop + "/"
	databaseServer = "postgres://postgres@10.0.0.1/"
	migrations     = "select string_agg(version::text, ' ' order by version) from commands where name = 'migrate'"
	// asCI gives the next command only a token with the grant that the page names.
	asCI = "AS_TOKEN=$(asctl token create --description ci --grant editor@default/shop+worker+redis --jq .token) " +
		"AS_ADDR=10.0.0.11:7400 AS_CACERT=" + clusterDirectory + "/ca.pem HOME=/tmp "
	// adaptStack shortens the waits. The rule on CPU only observes, since the test compares the shop's instances.
	adaptStack = `sed -e 's/onChange: refresh/&, checkpointDelay: 1s, bakeTime: 1s/' ` +
		`-e 's/  targetTracking/  mode: observe\n&/' ` +
		`-e 's/perInstance: 10/&, period: 2s, scaleInWindow: 2s, idleAfter: 2s/'`
)

// stackPrograms maps the programs that the stack needs to their packages.
var stackPrograms = map[string]string{
	"django-admin": "python3-django", "gunicorn": "gunicorn", "pg_createcluster": "postgresql",
	"redis-server": "redis-server", "rq": "python3-rq",
}

// TestStack runs "asctl example stack" by the commands of docs/guide/recipes.md, with the application in testdata/stack.
func TestStack(t *testing.T) {
	tier.Soak(t, "recipes")
	for program, debian := range stackPrograms {
		contracttest.NeedProgram(t, program, debian)
	}
	s := newSite(t, 1, 2, 3)
	s.needLimits()
	s.step("images, database and cluster", (*site).prepareStack)
	s.step("the shop of the README", (*site).deployReadme)
	s.try("its limits hold", (*site).limitsHold)
	s.step("the stack starts", func(s *site) {
		s.followRecipe("Prepare the cluster")
		if output := s.followRecipe("Run the stack"); strings.Contains(output, "--prune") {
			s.Error("the stack lacks a part of the shop that it updates")
		}
		s.await(s.You, getShop, "^v1$")
		s.match(s.on(s.You, psql(migrations)), "^1$")
		const expected = "^ |BACKUPS_OFF|" + busyMachine
		s.await(s.You, "asctl doctor | sed -E '\\,"+expected+",d'", "^(nothing is late.*)?$")
	})
	s.try("a slow upload", (*site).slowUploadsBlockNobody)
	s.step("under load", func(s *site) {
		defer s.startLoad(shop)()
		s.step("a deploy migrates once", (*site).deployMigratesOnce)
		s.step("a migration fails", (*site).failedMigrationChangesNothing)
	})
	s.on(s.You, psql("insert into django_session values ('expired', '', '2000-01-01'), ('valid', '', '3000-01-01')"))
	s.you(`sed -i 's/"0 3 /"* * /' stack.yaml; ` + applyStack)
	s.try("job and exec", (*site).commandsRun)
	s.try("workers", (*site).workersLoseNoTask)
	s.try("a counter never repeats", (*site).counterNeverRepeats)
	s.try("the nightly job", func(s *site) {
		s.await(s.You, psql("select session_key from django_session"), "^valid$")
	})
	s.match(s.on(s.You, psql(migrations)), "^1 2 3$")
	s.try("staging", (*site).stagingIsSeparate)
	s.try("the host of Redis is lost", (*site).redisStartsElsewhere)
}

// psql returns a command that prints the result of a statement.
func psql(statement string) string {
	return "psql -At " + databaseServer + `shop -c "` + statement + `"`
}

func (s *site) prepareStack() {
	s.must(os.CopyFS(s.You.Path("/root/stack"), os.DirFS("testdata/stack")))
	built := make(chan error, 1)
	go func() {
		_, err := s.You.Run(s.Context(), "sh stack/images.sh")
		built <- err
	}()
	s.must(s.PushOfficial(s.Context(), "redis:7"))
	s.on(s.Services, `version=$(ls /usr/lib/postgresql | tail -n 1)
		rm -rf /etc/postgresql/*
		pg_createcluster --locale C.UTF-8 -o listen_addresses=10.0.0.1,127.0.0.1 -o ssl=off $version stack
		echo host all all 10.0.0.0/24 trust >>/etc/postgresql/$version/stack/pg_hba.conf
		systemctl start postgresql@$version-stack || cat /var/log/postgresql/*-stack.log
		psql "$1"template1 -c 'create table commands (name text, version int); create table gate (last int);
			create table tasks (number int, worker text, done bool)' -c 'create database shop'`, databaseServer)
	s.you(s.up())
	s.must(<-built)
}

// deployReadme leaves the cluster as the page before the recipes does.
func (s *site) deployReadme() {
	_, withoutCompose, _ := strings.Cut(s.page("README.md"), "Without Compose")
	manifest := between(withoutCompose, "```yaml\n", "```")
	s.must(os.WriteFile(s.You.Path("/root/shop.yaml"), []byte(manifest), 0o644))
	s.you("asctl apply -f shop.yaml --dry-run")
	s.you(adaptStack + " shop.yaml | asctl apply -f - --wait")
	s.you(getShop + "up")
}

var adaptRecipes = strings.NewReplacer("$DATABASE_URL", databaseServer+"shop", "example stack", "example stack | "+adaptStack)

// followRecipe runs the commands of a section of docs/guide/recipes.md, and returns their output.
func (s *site) followRecipe(heading string) string {
	s.Helper()
	return s.followSection("guide/recipes.md", heading, adaptRecipes)
}

// startStackAlone runs the page's first commands on any nodes, and without the README's shop. So they print other
// lines than the page shows.
func (s *site) startStackAlone() {
	s.Helper()
	text := between(s.page("docs/guide/recipes.md"), "\n## Prepare the cluster\n", "\n## Serve slow visitors\n")
	commands := strings.Join(pageCommand.FindAllString(text, -1), "\n")
	commands = strings.ReplaceAll(commands, "root@10.0.0.11 root@10.0.0.12 root@10.0.0.13", rig.Logins(s.nodes...))
	s.runCommands(adaptRecipes.Replace(commands))
}

// exits runs a command in the terminal that must end with that exit code.
func (s *site) exits(code, command string, patterns ...string) {
	s.Helper()
	s.you(command+"; echo exit $?", append(patterns, "exit "+code+"\n$")...)
}

// instancesOf returns a command that prints the id of each instance in service.
func instancesOf(group string) string {
	return "asctl instance list " + group + ` --jq '.instances[]? | select(.state == "IN_SERVICE").name | split("/")[-1]'`
}

func (s *site) deployMigratesOnce() {
	s.followRecipe("Deploy with a migration")
	s.await(s.You, getShop, "^v2$")
	s.match(s.on(s.You, psql(migrations)), "^1 2$")
}

func (s *site) failedMigrationChangesNothing() {
	defer s.unchanged(instancesOf("shop"), s.You)()
	s.exits("1", "perl -0pe s/shop:2/shop:3/ stack.yaml | asctl apply -f - --wait", `relation "odrers" does not exist`)
	s.you(getShop, "^v2\n$")
	s.you(asCI + applyStack)
}

func (s *site) commandsRun() {
	s.match(s.followRecipe("Run a command"), `\[X\] 0002_column`, "SUCCEEDED", "FAILED", "appendfsync\nalways")
	s.exits("7", "asctl job run worker -- sh -c 'echo version $VERSION; exit 7'", "version 2")
	s.exits("9", "echo 'echo version $VERSION; exit 9' | asctl instance exec shop -i -- sh", "version 2")
	s.you(`script -qec "asctl instance exec shop -it -- sh -c 'test -t 0 && echo a terminal'" /dev/null`, "a terminal")
}

func (s *site) workersLoseNoTask() {
	progress := psql("select count(*) filter (where done), count(distinct worker) filter (where not done) from tasks")
	s.match(s.on(s.You, instancesOf("worker")), "^$")
	s.await(s.You, explainWorkers, `missing key "rq:queue:default"`)
	s.exits("[12]", "sed s/LLEN/DEL/ stack.yaml | asctl apply -f - --dry-run", `"DEL" is not one of LLEN`)
	s.you(getShop + "enqueue/25")
	s.await(s.You, progress, `^0\|3$`)
	s.await(s.You, hostsOf("worker"), `^(h\d ?){3}$`)

	s.step("a failing query removes none", func(s *site) {
		defer s.unchanged(instancesOf("worker"), s.You)()
		s.you("sed s/ZCARD/LLEN/ stack.yaml | asctl apply -f -")
		s.await(s.You, explainWorkers, `key "rq:wip:default" is not a list`)
		s.on(s.You, "sleep 5") // longer than the rule waits before a scale-in
		s.you("asctl apply -f stack.yaml")
	})

	// Three tasks need one worker, so two are stopped in the middle of theirs.
	s.you("asctl group update worker --min 3") // until each has one of the last tasks
	s.on(s.You, psql("insert into gate values (22)"))
	s.await(s.You, progress, `^22\|3$`)
	s.you("asctl group update worker --min 0")
	s.await(s.You, "asctl instance logs worker | grep -ci 'warm shut down'", "^2$")
	s.on(s.You, psql("update gate set last = 25"))
	s.await(s.You, "asctl group get worker --jq '.counts.total // 0'", "^0$")
	s.you(psql("select count(*), count(distinct number) filter (where done) from tasks"), `^25\|25\n$`)
}

// stagingIsSeparate follows the tables of the sections on staging and on other services.
func (s *site) stagingIsSeparate() {
	defer s.unchanged("asctl instance exec redis -- redis-cli get orders", s.You)()
	s.must(s.Resolve(s.Context(), "staging.example.com", s.nodes...))
	s.on(s.You, psql("create database staging")+`
		sed -e 's/shop.example/staging.example/; s|redis:/data|staging-&|' \
			-e 's/serviceNames.*/&\n  balancers: [{provider: edge, pool: redis}]/' \
			-e 's/source: queues/source: staging-queues/' \
			-e 's|/up}|&, {provider: edge, pool: internal, hostnames: [billing]}|' stack.yaml >staging.yaml
		cd "$1"; umask 077; echo other >staging-password
		sed -i '/queues/{p; s/queues/staging-&/; s/default/staging/; s/redis-password/staging-password/}' asserver.yaml
		echo '  balancer: {edge: {pools: {redis: {mode: tcp, listen: "${NODE_ADDRESS}:6379"}}}}' >>asserver.yaml
		asctl namespace create staging
		echo other | asctl -n staging secret set redis-password
		echo redis://:other@redis:6379 | asctl -n staging secret set redis-url
		echo "$2"staging | asctl -n staging secret set database-url`, clusterDirectory, databaseServer)
	s.you(s.up())
	s.you("asctl -n staging apply -f staging.yaml --wait")
	s.exits("[12]", "sed s/staging-queues/queues/ staging.yaml | asctl -n staging apply -f - --dry-run", "another namespace")
	s.you("curl -fsS https://staging.example.com/", "^v2\n$")
	s.you(`asctl job run worker -- python3 -c 'from urllib.request import Request, urlopen
print(urlopen(Request("http://as.internal:7500/", headers={"Host": "billing"})).read())'`, "v2")
	s.you("asctl -n staging instance exec redis -- redis-cli get orders", "^2\n$")
	s.you(`asctl job run worker -- python3 -c 'from redis import Redis
print("orders", Redis("as.internal", password="other").get("orders"))'`, "orders b'2'")
}
