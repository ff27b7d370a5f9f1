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
	applyNotes  = "cd notes; asctl apply -f compose.yaml --hostname web=" + notes + " --wait"
	applyScaled = "cd notes; asctl apply -f compose.yaml -f as.yaml --wait"
	listRelays  = "docker ps -a --filter name=as-relay- --format '{{.Names}}'; docker network ls --format '{{.Name}}' | " +
		"sed -n '/^as-names-/p'"
)

// TestCompose runs docs/guide/compose.md with the default waits, beside two more projects, and disturbs them.
func TestCompose(t *testing.T) {
	tier.Soak(t, "compose")
	contracttest.NeedProgram(t, "mariadbd", "mariadb-server")
	s := newSite(t, 1, 2, 3)
	s.needLimits()
	s.needCompose()
	s.on(s.You, `printf 'fail\nno-progress-meter\n' >.curlrc`)
	s.step("the project runs under Compose", func(s *site) { s.startUnderCompose(s.pullNotes()) })
	s.step("its host becomes a node", func(s *site) {
		defer s.unchanged(startsOf("notes-"), s.nodes[0])()
		s.you(s.up())
	})
	s.try("without down, the database waits", (*site).databaseWaitsForCompose)
	s.step("the project moves", func(s *site) { s.followCompose("Move it") })
	var held *heldConnection
	s.step("a client connects to the database", func(s *site) { held = s.holdConnection() })
	s.try("a second apply changes nothing", func(s *site) {
		for _, node := range s.nodes { // relays outlast the last container of their host for a while
			s.await(node, "docker ps --format '{{.Names}}' | grep -qv '^as-relay-\\|^as-private-ports' || docker ps -qf label=as.relay", "^$")
		}
		s.applyChangesNothing(applyNotes)
	})
	s.try("everyday commands", func(s *site) {
		s.followCompose("Everyday commands")
		s.await(s.You, "curl https://"+notes+"/notes", `written under AS \(3 words\)$`)
	})
	if tier.HasTurn(0, 2) {
		s.try("WordPress", (*site).wordPressServes)
	}
	if tier.HasTurn(1, 2) {
		s.try("a second copy, while the leader is killed", (*site).secondCopyOutlivesLeader)
	}
	s.step("x-as", func(s *site) {
		defer s.startLoad(notes)()
		s.followCompose("Scale it")
	})
	s.try("the web service scales out", (*site).webScalesOut)
	s.try("deploy and rollback", func(s *site) {
		defer s.startLoad(notes)()
		s.followCompose("Deploy and roll back")
	})
	s.try("all nodes restart", func(s *site) {
		defer s.startLoad(notes, s.nodes...)()
		defer s.unchanged(startsOf("as-relay-"), s.nodes...)()
		s.on(s.You, newBinary)
		s.you(s.up())
		s.checkUpgraded()
	})
	s.try("the old values return to the file", func(s *site) {
		s.you("sed -i 's/VERSION=2/VERSION=1/; s/Notebook/Notes/' notes/.env; " + applyScaled)
		s.applyChangesNothing(applyScaled)
	})
	s.try("doctor is clean", (*site).doctorIsClean)
	s.try("the connection has lasted", held.checkAfterIdling)
	s.try("a host reboots without a leader", held.namesWorkAfterReboot)
	s.try("the cluster ends", func(s *site) {
		s.you("asctl cluster down --yes "+rig.Logins(s.nodes...), "notes_data")
		for _, node := range s.nodes {
			s.match(s.on(node, "docker ps -aq; "+listRelays+"; ip -o link | sed -n '/: as-/p'"), "^$")
		}
	})
	s.try("the project returns to Compose", func(s *site) {
		s.on(s.nodes[0], "cd notes; docker compose up --detach")
		s.await(s.nodes[0], "curl -fsS localhost:8000/notes", `^written under Compose .*\nwritten under AS \(3 words\)$`)
	})
}

// startsOf returns a command that prints when each container whose name has a text has started.
func startsOf(text string) string {
	return "docker ps -q --filter name=" + text + " | xargs docker inspect -f '{{.Name}} {{.State.StartedAt}}'"
}

func (s *site) followCompose(heading string) string {
	s.Helper()
	return s.followSection(composePage, heading, inNotes)
}

func (s *site) databaseWaitsForCompose() {
	const writer = "notes-db-1"
	s.followCompose("Check the file")
	s.exits("(1|124)", applyNotes+" --timeout 30s") // the hosts may still be pulling
	s.await(s.You, "asctl -n notes explain group db", writer)
	s.exits("(1|124)", applyNotes+" --timeout 10s", writer, "notes_data")
	s.you("asctl -n notes group get db --jq '.counts.inService // 0'", "^0\n$")
	s.match(s.on(s.nodes[0], "curl -fsS localhost:8000/notes"), "^written under Compose")
}

// applyChangesNothing repeats a command that has succeeded.
func (s *site) applyChangesNothing(apply string) {
	s.Helper()
	const versions = "asctl configuration list -A -o json; asctl secret list -A -o json; asctl -n notes job list -o name"
	defer s.unchanged(versions, s.You)()
	// The rule may change the number of the web service's containers meanwhile.
	const others = `docker ps --format '{{.ID}} {{.Names}} {{.Image}}' | sed '\,example.com/notes,d; /as-meter/d'`
	defer s.unchanged(others, s.nodes...)()
	output, err := s.terminal(apply, func(string) {})
	s.must(err)
	s.match(output, "group/db unchanged")
	for _, change := range []string{" created", " updated", " deployed", " pruned", ": starting"} {
		if strings.Contains(output, change) {
			s.Errorf("the second apply says %q", change)
		}
	}
}

func (s *site) wordPressServes() {
	const blog = "blog.example.com"
	const apply = "asctl apply -f blog/compose.yaml --hostname wordpress=" + blog + " --wait"
	s.must(s.Resolve(s.Context(), blog, s.nodes...))
	s.must(s.PushOfficial(s.Context(), "mariadb:10.11", "wordpress:6"))
	s.must(os.CopyFS(s.You.Path("/root/blog"), os.DirFS("testdata/compose/blog")))
	s.you(apply)
	s.you("curl 'https://"+blog+"/wp-admin/install.php?step=2' -d weblog_title=Blog -d user_name=admin -d pw_weak=1 "+
		"-d admin_password=test -d admin_password2=test -d admin_email=ops@example.com | grep '<h1'", "Success!")
	s.you("curl -L 'https://"+blog+"/?p=1' | grep -e 'Welcome to' -e canonical", "your first post", "https://"+blog)
	s.applyChangesNothing(apply)

	// The file mounts nothing where WordPress keeps its uploads, and relies on the image's VOLUME.
	s.you("asctl -n blog instance exec wordpress -- sh -c 'echo an upload >wp-content/upload.txt'")
	s.you("asctl -n blog group refresh wordpress --all --fast --wait")
	s.you("curl https://"+blog+"/wp-content/upload.txt", "^an upload\n$")
}

// secondCopyOutlivesLeader kills the leader when apply has started the migration.
func (s *site) secondCopyOutlivesLeader() {
	const staging = "staging.example.com"
	s.must(s.Resolve(s.Context(), staging, s.nodes...))
	leader, _ := s.roles()
	const apply = "cd notes; TITLE=Staging DB_PASSWORD=other " +
		"asctl apply -f compose.yaml -p staging --hostname web=" + staging + " --wait"
	isKilled := false
	_, err := s.terminal(apply, func(line string) {
		if strings.HasPrefix(line, "migrate: ") && !isKilled {
			s.on(leader, "systemctl kill --kill-who=main -s KILL asserver")
			isKilled = true
		}
	})
	s.must(err)
	if !isKilled {
		s.Error("apply has not reported the migration")
	}
	s.awaitHealthy()
	s.you("asctl -n staging job list migrate -o name", `^\S+\n$`)
	s.you("curl https://" + staging + "/notes -d 'only here'")
	s.await(s.You, "curl https://"+staging+"/notes", `^only here \(2 words\)$`)
	s.you("curl https://"+staging+"/ https://"+notes+"/", "^Staging, version 1, notes: 1\nNotes, version 1, notes: 2\n$")
}

// webScalesOut keeps twelve requests open that each need much CPU.
func (s *site) webScalesOut() {
	s.on(s.You, "systemd-run -u load curl -sZ --parallel-max 12 'https://"+notes+"/login?[1-9999]'")
	defer s.on(s.You, "systemctl stop load")
	defer s.you("asctl -n notes rule describe web/cpu; asctl -n notes explain group web; systemctl is-active load")
	s.awaitFor(2*rig.Timeout, "asctl -n notes group get web --jq .counts.inService", "^4$") // the load slows the launches
	s.you("asctl -n notes activity list web", "SCALE_OUT.*cpu")
}

func (s *site) doctorIsClean() {
	// WordPress and the cache have no named volume, the cluster has no repository, and the machine may be busy.
	const expected = "^ |^$|(wordpress|cache) +VOLUME_UNNAMED|BACKUPS_OFF|" + busyMachine
	s.you("asctl doctor -A || true") // for the log
	s.await(s.You, "asctl doctor -A | sed -E '/"+expected+"/d'", "^(nothing is late.*)?$")
}
