package setup_test

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	pageLocation = "s3:https://s3.example.com/bucket"
	// savedNote needs both volumes: its text is an upload, and the number is in its row.
	savedNote   = "written under AS (3 words)"
	forgetNodes = "rm " + clusterDirectory + "/nodes.yaml; "
)

// TestSiteRestore follows docs/guide/backups.md, and destroys all hosts three times.
func TestSiteRestore(t *testing.T) {
	tier.Soak(t, "volumes")
	for program, debian := range stackPrograms {
		contracttest.NeedProgram(t, program, debian)
	}
	s := newSite(t, 1, 2, 3)
	bucket := s.startBucket()
	s.step("the site runs without backups", (*site).startNotes)
	s.try("a wrong key", (*site).wrongKeyIsExplained)
	s.step("backups", func(s *site) {
		s.followBackups("Turn backups on")
		s.match(s.followBackups("Back up now"), "notes_data .* dump", "notes_queue .* dump", "notes_uploads .* files")
		s.you("asctl cluster test-backups; asctl -n notes volume list", "the repository works")
	})
	// The later clusters may save backups, too.
	fromFirst := " --from-cluster " + s.on(s.You, "asctl cluster status --jq .clusterId")
	s.try("plain restic", func(s *site) {
		s.you("set -e\n" + s.backupsScript("Restore without AS"))
		s.you("cat uploads/*; grep -A1 '^COPY public.notes_note' notes.sql", "^written under AS", `note\.txt\t3`)
	})
	s.try("the state", func(s *site) {
		s.await(s.You, "asctl snapshot restore --from-repository --dry-run", "is as it was written")
		s.followBackups("Restore the state")
		s.awaitNote()
	})
	s.try("the drill", func(s *site) {
		defer s.startLoad(notes)()
		s.followBackups("Drill with a staging copy")
	})
	s.try("no credential is shown", (*site).credentialsAreHidden)
	s.try("a host is lost", (*site).lostHostIsRestored)
	s.try("all hosts are lost", func(s *site) {
		defer s.destroyHosts()()
		s.followBackups("Lose everything")
	})
	s.try("a slow bucket and a forgotten flag", func(s *site) {
		defer s.destroyHosts()()
		s.nothingStartsEmpty(bucket)
		defer s.slowDown(bucket)()
		s.you(applyNotes + " --restore" + fromFirst)
		s.awaitNote()
	})
	s.try("a takeover", func(s *site) {
		defer s.destroyHosts()()
		s.you(forgetNodes + s.up())
		chosen := strings.NewReplacer(" restore --", " restore"+fromFirst+" --")
		section := between(s.page("docs/operate/snapshots.md"), "\n## Take over a lost cluster\n", "\n## ")
		s.you("set -e\n" + chosen.Replace(between(section, "```sh\n", "```")))
		s.awaitNote()
		s.await(s.You, privateHosts, "^3$")
	})
	s.try("the cluster ends during a backup", func(s *site) {
		s.must(bucket.Freeze(true))
		s.you("asctl -n notes volume backup notes_uploads --detach")
		s.you("asctl cluster down --yes "+rig.Logins(s.nodes...), "backup-password opens them")
		for _, node := range s.nodes {
			s.match(s.on(node, "docker ps -a --format '{{.Names}}'; find /etc -name 'backup-*'"), "^$")
		}
	})
}

// followBackups runs the commands of a section, and returns their output. The replacements are pairs of texts.
func (s *site) followBackups(heading string, replacements ...string) string {
	s.Helper()
	replacements = append(replacements, pageLocation, bucketLocation, "you$ ", "you$ cd notes; ")
	return s.followSection(backupsPage, heading, strings.NewReplacer(replacements...))
}

func (s *site) startNotes() {
	s.prepareNotes(s.pullNotes(), s.You)
	s.must(s.Resolve(s.Context(), "staging.example.com", s.nodes...))
	s.on(s.You, `printf 'fail\nno-progress-meter\n' >.curlrc
		mkdir -p "$1"; echo 'backup-interval: 1m' >"$1/asserver.yaml"`, clusterDirectory)
	s.you(s.up(), "Volumes +have no backups")
	s.you(applyNotes)
	s.you("curl https://" + notes + "/notes -d 'written under AS'")
	s.awaitNote()
}

func (s *site) awaitNote() {
	s.Helper()
	s.await(s.You, "curl -m 10 https://"+notes+"/notes", "^"+regexp.QuoteMeta(savedNote)+"$")
}

func (s *site) wrongKeyIsExplained() {
	s.on(s.You, "sed '/SECRET/s/$/x/' bucket.env >wrong.env")
	var start time.Time
	output, err := s.terminal(s.up()+strings.Replace(backupFlags, "bucket.env", "wrong.env", 1), func(line string) {
		if line == "cluster main: test the backup repository" {
			start = time.Now()
		}
	})
	if took := time.Since(start); err == nil || took > 35*time.Second || strings.Contains(output, resticttest.SecretKey) {
		s.Errorf("%v after %s, want a quick failure that does not show the key", err, took)
	}
	s.match(output, "(?i)test the backup repository: .*(signature|credentials)")
	s.awaitNote()
}

func (s *site) credentialsAreHidden() {
	shown := s.on(s.You, `asctl group list -A -o json; asctl doctor -A || true
		for job in $(asctl -n notes job list db -o name); do asctl -n notes job logs "$job"; done`)
	for _, node := range s.nodes {
		shown += s.on(node, `journalctl -q; find /var/log/as /etc/as/asserver.yaml -type f -exec cat {} +
			docker ps -aq | xargs -r docker inspect || true`)
	}
	for _, secret := range []string{resticttest.SecretKey, s.on(s.You, "cat "+clusterDirectory+"/backup-password")} {
		if strings.Contains(shown, secret) {
			s.Errorf("a secret is shown: %s", regexp.MustCompile(".*"+secret).FindString(shown))
		}
	}
}

func (s *site) lostHostIsRestored() {
	name := s.on(s.You, hostsOf("db")+" -n notes")
	n := slices.IndexFunc(s.nodes, func(m *rig.Machine) bool { return m.Name == name })
	if n < 0 {
		s.Fatalf("the database is on %q", name)
	}
	s.nodes[n] = s.boot(n + 1)[0]
	s.await(s.You, listHosts, name+" UNREACHABLE")
	defer s.startVisitor(http.StatusInternalServerError)() // Django may outlive its database
	s.followBackups("Lose a host", "h1 root@10.0.0.11", name+" "+rig.Logins(s.nodes[n]))
	s.awaitNote()
}

// destroyHosts installs all hosts anew, and starts a visitor.
func (s *site) destroyHosts() (stopVisitor func()) {
	for _, node := range s.nodes {
		node.PowerOff()
	}
	copy(s.nodes, s.boot(1, 2, 3))
	return s.startVisitor()
}

// nothingStartsEmpty creates a cluster while the bucket hangs, and applies the project without --restore.
func (s *site) nothingStartsEmpty(bucket *resticttest.Server) {
	s.must(bucket.Freeze(true))
	defer bucket.Freeze(false)
	s.exits("[1-9]", forgetNodes+s.up(), "test the backup repository: ")
	s.exits("[1-9]", applyNotes, "repository", "release-volume")
	s.must(bucket.Freeze(false))
	s.you(s.up(), "backups found there")
	s.exits("[1-9]", applyNotes, "notes_data", "--restore", "release-volume")
	for _, node := range s.nodes {
		s.match(s.on(node, "docker volume ls -q --filter name=^notes_"), "^$")
	}
}

// startVisitor reads the notes until stop. It must get the saved note in the end, and until then only a balancer's
// error or one of the given statuses.
func (s *site) startVisitor(allowed ...int) (stop func()) {
	allowed = append(allowed,
		http.StatusNotFound, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout)
	client := s.client(notes, slices.Clone(s.nodes)...)
	statuses := map[int]int{}
	visit := func() {
		response, err := client.Get("https://" + notes + "/notes")
		if err != nil {
			statuses[0]++
			return
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		statuses[response.StatusCode]++
		if string(body) != savedNote+"\n" && !slices.Contains(allowed, response.StatusCode) {
			s.Errorf("a visitor gets %s: %.80q", response.Status, body)
		}
	}
	ctx, cancel := context.WithCancel(s.Context())
	var visiting sync.WaitGroup
	visiting.Go(func() {
		for ctx.Err() == nil {
			time.Sleep(200 * time.Millisecond)
			visit()
		}
	})
	return func() {
		cancel()
		visiting.Wait()
		visit()
		client.CloseIdleConnections()
		s.Logf("the visitor's responses by status, with 0 for none: %v", statuses)
		if statuses[http.StatusOK] == 0 {
			s.Error("the visitor has never got the site")
			s.you("asctl doctor -A; asctl -n notes volume list; asctl -n notes explain group db; true")
		}
	}
}
