package cluster_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/postgrestest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const djangoPool = `  balancer:
    edge:
      type: builtin
      pools:
        web:
          listen: "{{.Balancer}}"
          mode: http
          tls: {certificates: [{cert-file: %q, key-file: %q}]}
          health-check: {timeout: 10s} # machines that run tests are slow
`

// djangoManifest has the default canary, wait and limits. With its threads, a version that hangs passes its check.
const djangoManifest = `
kind: Configuration
metadata: {name: %[1]s}
spec:
  provider: local
  command: [gunicorn, --pythonpath, %[2]q, --threads, "200", --bind, "${AS_ADDRESS}:%[3]d", shop]
  providerConfig: {expand: true}
  ports: [%[3]d]
  stopTimeout: 2s
  env: {PYTHONDONTWRITEBYTECODE: "1", DB_PORT: "%[4]d", %[5]s}
---
kind: Group
metadata: {name: %[1]s}
spec:
  minSize: 2
  maxSize: 2
  configuration: %[1]s
  launchTimeout: 45s
  balancers: [{provider: edge, pool: web, port: %[3]d, hostnames: [%[1]s.shop.test], healthPath: /up, drainTimeout: 5s}]
  rollout: {onChange: REFRESH, bakeTime: 5s}
`

// Each case has a group of its own, and all run concurrently, since they mostly wait. In soak, the leader is killed
// while the canaries serve.
func TestDjangoIsDeployedAndRolledBack(t *testing.T) {
	tier.Real(t, "crashes")
	t.Parallel()
	contracttest.NeedProgram(t, "gunicorn", "gunicorn")
	contracttest.NeedProgram(t, "django-admin", "python3-django")
	certificate, key := contracttest.Certificate(t)
	compute, _, _ := strings.Cut(processProviders(), "  balancer:\n")
	w := start(t, nodes.Options{Providers: compute + fmt.Sprintf(djangoPool, certificate, key)})
	leader := w.leader()
	node := w.Followers(leader)[0]
	steady, failing := startPostgres(t), startPostgres(t)

	var cases sync.WaitGroup
	defer cases.Wait()
	run := func(group string, database *postgrestest.Server, story func(*site)) {
		cases.Go(func() {
			t.Run(group, func(t *testing.T) {
				s := &site{T: t, world: w, node: node, group: group, database: database, got: map[string]int{}}
				s.deploy(8080, "VERSION: v1", 0, "")
				s.await("v1 serves", func() bool { return s.get(t.Context()) == "200 v1" })
				story(s)
			})
		})
	}
	run("good", steady, func(s *site) {
		if tier.In("crashes") {
			defer s.whenCanaryServes(leader.Kill)()
		}
		s.deployWithoutFailure(8080)
	})
	run("port", steady, func(s *site) { s.deployWithoutFailure(9090) })
	run("hangs", steady, func(s *site) {
		defer s.startLoad()()
		s.deploy(9090, "VERSION: v2, HANG: forever", 1, "ROLLED_BACK", "requests to new instances")
		s.awaitRemovals()
		s.wantServed("200 v1")
	})
	run("wrong-database", steady, func(s *site) {
		s.deploy(8080, "VERSION: v2, DB_NAME: missing", 1, "ROLLED_BACK", "500")
		s.awaitRemovals()
		s.wantServed("200 v1")
	})
	run("outage", failing, (*site).deployThroughOutage)
}

func startPostgres(t *testing.T) *postgrestest.Server {
	server, err := postgrestest.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

// site is a group that runs testdata/shop.py, and its clients.
type site struct {
	*testing.T
	world    *world
	node     *nodes.Node // gets the requests
	group    string
	database *postgrestest.Server

	mu  sync.Mutex
	got map[string]int // the load's results
}

func (s *site) deployWithoutFailure(port int) {
	defer s.startLoad()()
	s.deploy(port, "VERSION: v2", 0, "SUCCESSFUL")
	s.wantServed("200 v2")
	if got := s.results(); len(got) != 2 || got["200 v1"] == 0 || got["200 v2"] == 0 {
		s.Errorf("clients got %v, want both versions and no failure", got)
	}
}

// deployThroughOutage stops the database for long enough that the checks of both versions fail too. While the
// canary boots, the old version collects successes that the new one cannot have.
func (s *site) deployThroughOutage() {
	defer s.startLoad()()
	defer s.whenCanaryServes(func() {
		s.database.Kill()
		time.Sleep(20 * time.Second)
		if err := s.database.Start(); err != nil {
			s.Error(err)
		}
	})()
	s.deploy(8080, `VERSION: v2, BOOT_SECONDS: "10"`, 0, "SUCCESSFUL")
	s.wantServed("200 v2")
	if got := s.results(); got["500"] == 0 {
		s.Errorf("clients got %v, and so did not notice the outage", got)
	}
}

func (s *site) whenCanaryServes(do func()) (wait func()) {
	var done sync.WaitGroup
	done.Go(func() {
		s.await("the canary serves", func() bool { return s.results()["200 v2"] >= 2 })
		do()
	})
	return done.Wait
}

func (s *site) deploy(port int, env string, wantCode int, wantTexts ...string) {
	s.Helper()
	source, err := filepath.Abs("testdata")
	if err != nil {
		s.Fatal(err)
	}
	apply := exec.CommandContext(s.Context(), asctl(), "apply", "-f", "-", "--wait", "--timeout", "5m")
	apply.Env = append(os.Environ(), "AS_ADDR="+strings.Join(s.world.GRPCAddresses(), ","))
	apply.Stdin = strings.NewReader(fmt.Sprintf(djangoManifest, s.group, source, port, s.database.Port, env))
	out, err := apply.CombinedOutput()
	s.Logf("%s:\n%sclients got %v", env, out, s.results())
	if apply.ProcessState.ExitCode() != wantCode {
		s.Fatalf("apply: %v, want exit code %d", err, wantCode)
	}
	for _, text := range wantTexts {
		if !strings.Contains(string(out), text) {
			s.Errorf("apply does not say %q", text)
		}
	}
}

// startLoad sends five requests a second, however many are unanswered.
func (s *site) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var requests sync.WaitGroup
	requests.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			requests.Go(func() {
				result := s.get(ctx)
				s.mu.Lock()
				defer s.mu.Unlock()
				s.got[result]++
			})
		}
	})
	return func() { cancel(); requests.Wait() }
}

func (s *site) results() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.got)
}

// patientClient waits as long as nginx does.
var patientClient = &http.Client{
	Timeout:       time.Minute,
	Transport:     &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// get returns the status, with the version if it is 200, or the error.
func (s *site) get(ctx context.Context) string {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+s.node.Balancer, nil)
	request.Host = s.group + ".shop.test"
	response, err := patientClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Sprint(response.StatusCode)
	}
	return "200 " + string(body)
}

// awaitRemovals waits for a failed canary, which may still be leaving the pool when the rollback ends.
func (s *site) awaitRemovals() {
	s.await("the removed instances are gone", func() bool {
		out, code := s.world.asctl("instance", "list", s.group)
		return code == 0 && !strings.Contains(out, "TERMINATING")
	})
}

func (s *site) wantServed(want string) {
	s.Helper()
	for range 10 {
		if got := s.get(s.Context()); got != want {
			s.Fatalf("a client gets %q, want %q", got, want)
		}
	}
}

func (s *site) await(what string, holds func() bool) {
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Errorf("waited in vain until %s", what)
			return
		}
	}
}
