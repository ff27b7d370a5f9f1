package setup_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

var goodDeploys = flag.Int("proxied.deploys", 2, "number of good deploys in TestProxiedProject")

const (
	inProxied    = "cd proxied; export AS_NAMESPACE=proxied; "
	applyProxied = "asctl apply -f compose.yaml --wait"
)

// TestProxiedProject runs Django behind its own nginx, with default settings. Each subtest also runs alone.
func TestProxiedProject(t *testing.T) {
	tier.Soak(t, "proxied")
	contracttest.NeedProgram(t, "nginx", "nginx")
	for program, debian := range stackPrograms {
		contracttest.NeedProgram(t, program, debian)
	}
	s := newSite(t, 1, 2, 3)
	s.startProxied()
	s.try("wrong password", (*site).wrongPasswordIsRolledBack)
	s.try("good deploys", func(s *site) {
		for n := range *goodDeploys {
			title := fmt.Sprint("Deploy", n)
			s.deployProxied(title)
			s.you(inProxied+`asctl group get web --jq '.refresh.watchWarning // "" | length'`, "^0\n$")
			s.you("curl -fsS https://"+notes+"/", "^"+title+",")
		}
	})
	s.try("outage", func(s *site) {
		const alter = inProxied + "asctl instance exec db -- psql -U notes -c 'alter table %s rename to %s'"
		s.you(fmt.Sprintf(alter, "notes_note", "away"))
		defer s.you(fmt.Sprintf(alter, "away", "notes_note"))
		s.deployProxied("Outage")
		s.you("curl -s -o /dev/null -w '%{http_code}' https://"+notes+"/", "^500")
	})
	s.try("power cuts", func(s *site) {
		for _, host := range []int{2, 3} {
			if tier.HasTurn(host, 2) {
				s.proxiedOutlivesPowerCut(host)
			}
		}
	})
}

// startProxied starts the project with its data on the first host, and a visitor who stays until the rig closes.
func (s *site) startProxied() {
	s.must(s.Resolve(s.Context(), notes, s.nodes...))
	s.must(s.PushOfficial(s.Context(), "postgres:15", "redis:7", "nginx:1"))
	settings := strings.Replace(notesSettings, "TAG", "1", 1)
	s.must(s.PushApplication(s.Context(), "notes:1", "python", "testdata/compose/notes", settings))
	s.must(os.CopyFS(s.You.Path("/root/proxied"), os.DirFS("testdata/compose/proxied")))
	s.you(s.up())
	s.you("asctl host cordon containers/h2; asctl host cordon containers/h3")
	s.you(inProxied + applyProxied)
	s.you("asctl host uncordon containers/h2; asctl host uncordon containers/h3")
	s.awaitCertificate(notes)
	s.on(s.You, "systemd-run -u visitor -p StandardOutput=null curl -s -m 5 --rate 5/s 'https://"+notes+"/?[1-999999]'")
	time.Sleep(10 * time.Second) // for a baseline
	s.on(s.You, "systemctl is-active visitor")
}

// deployProxied deploys web and worker together.
func (s *site) deployProxied(title string) {
	s.Helper()
	s.you(inProxied+"echo TITLE="+title+" >.env; "+applyProxied, "configuration/web updated", "configuration/worker updated")
	for _, group := range []string{"web", "worker"} {
		s.you(inProxied+"asctl group get "+group+" --jq .refresh.state", "^SUCCESSFUL\n$")
	}
}

func (s *site) wrongPasswordIsRolledBack() {
	s.exits("1", inProxied+"WEB_PASSWORD=battery-staple "+applyProxied, "requests to group nginx failed")
	s.await(s.You, inProxied+"asctl group get web --jq .refresh.state", "^ROLLED_BACK$")
	s.await(s.You, "curl -s 'https://"+notes+"/?[1-30]' | grep -c 'notes: 0'", "^30$")
	s.you(inProxied + applyProxied)
}

// proxiedOutlivesPowerCut gathers all services without data on the nth host, and cuts its power.
func (s *site) proxiedOutlivesPowerCut(n int) {
	const limit = 2 * time.Minute
	host := s.nodes[n-1]
	others := slices.Concat(s.nodes[:n-1], s.nodes[n:])
	replicas := map[string]int{"nginx": 1, "web": 2, "worker": 1}
	s.you("asctl host cordon containers/" + others[0].Name + "; asctl host cordon containers/" + others[1].Name)
	for group := range replicas {
		s.you(inProxied + "asctl group refresh " + group + " --all --fast --wait")
		s.await(s.You, inProxied+hostsOf(group), "^("+host.Name+" ?)+$")
	}
	s.you("asctl host uncordon containers/" + others[0].Name + "; asctl host uncordon containers/" + others[1].Name)

	powerOn, err := s.CutPower(n)
	s.must(err)
	cut := time.Now()
	for group, count := range replicas {
		s.awaitFor(2*limit, inProxied+hostsOf(group), fmt.Sprintf("^((%s|%s) ?){%d}$", others[0].Name, others[1].Name, count))
	}
	for _, node := range others {
		s.awaitFor(limit, "curl -fsS -m 5 --resolve "+notes+":443:"+node.Address+" https://"+notes+"/", "notes: 0$")
	}
	const inWorker = inProxied + "asctl instance exec worker -- "
	s.you(inWorker + "rq enqueue --url redis://redis os.mkdir /tmp/worked")
	s.awaitFor(limit, inWorker+"sh -c 'test -d /tmp/worked && echo worked'", "(?m)^worked$")
	took := time.Since(cut).Round(time.Second)
	s.Logf("all serve %s after the power cut of %s", took, host.Name)
	if took > limit {
		s.Errorf("that is more than %s", limit)
	}

	rebooted, err := powerOn(s.Context())
	s.must(err)
	s.nodes[n-1] = rebooted
	s.awaitHealthy()
	s.you(inProxied + applyProxied)
}
