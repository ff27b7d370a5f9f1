package containers_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/tier"
)

// hookedFiles is a format for the version's number and its further fields. Each job posts a line to the archive.
const hookedFiles = `kind: Configuration
metadata: {name: tools}
spec: {provider: containers, image: box, env: {ARCHIVE: "http://` + archiveAddress + `"}}
---
kind: Group
metadata: {name: tools}
spec: {configuration: tools, minSize: 0, maxSize: 0}
---
kind: Configuration
metadata: {name: web}
spec:
  provider: containers
  image: box
  stopTimeout: 1s
  env: {ARCHIVE: "http://` + archiveAddress + `"}
  command: [/busybox, sh, -c, '/busybox mkdir /bin; /busybox --install -s /bin; echo log-%d >/log; exec sleep 1000']
  %s
---
kind: Group
metadata: {name: web}
spec:
  configuration: web
  minSize: 1
  maxSize: 2
  desiredCapacity: 2
  minUptime: 2s
  rollout: {onChange: REFRESH, checkpointDelay: 1s}
---
kind: LifecycleHook
metadata: {name: save, group: web}
spec:
  transition: TERMINATING
  job:
    inInstance: true
    user: "1234"
    secretEnv: {KEY: key}
    command:
      - sh
      - -c
      - |
        wget -qO- --post-data "begun" $ARCHIVE/$AS_INSTANCE
        while test -e /hold; do echo "saving with $KEY."; sleep 0.2; done
        seq 50000
        wget -qO- --post-data "$(cat /log) $AS_HOOK_CAUSE" $ARCHIVE/$AS_INSTANCE
---
kind: LifecycleHook
metadata: {name: sign-off, group: web}
spec:
  transition: TERMINATING
  causes: [UNHEALTHY]
  jobGroup: tools
  job: {command: [/busybox, sh, -c, '/busybox wget -qO- --post-data "signed off" $ARCHIVE/$AS_HOOK_INSTANCE']}
`

const launchHook = `---
kind: LifecycleHook
metadata: {name: prepare, group: web}
spec: {transition: LAUNCHING, job: {inInstance: true, command: [sh, /prepare.sh]}}
`

// archiveAddress is on the link to h1, which stays up.
const archiveAddress = "198.19.1.1:8099"

// hookStory is a world with a server that keeps what jobs post, by instance.
type hookStory struct {
	*world
	mu    sync.Mutex
	posts map[string][]string
}

func TestHooksRunJobs(t *testing.T) {
	tier.Soak(t, "containers")
	s := &hookStory{world: startHosts(t, "./testdata/app"), posts: map[string][]string{}}
	s.importBusyBox("box")
	h1, h2 := s.hosts["h1"], s.hosts["h2"]
	settings := strings.NewReplacer("# address", "address", "type: docker", "type: docker\n      host-lost-after: 10s")
	s.startCluster(fmt.Sprintf(settings.Replace(providers), h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	listener, err := net.Listen("tcp", archiveAddress)
	s.must(err)
	defer listener.Close()
	go func() { _ = http.Serve(listener, s) }()

	s.awaitOutput("h1", "host", "list")
	s.awaitOutput("h2", "host", "list")
	s.asctl("secret", "set", "key", "--from-file", s.fileWith("open-sesame"))
	s.asctl("apply", "--wait", "-f", s.fileWith(fmt.Sprintf(hookedFiles, 1, "")))
	s.scaleInSavesThroughAnElection()
	s.deploySaves()
	s.badLaunchJobRollsBack()
	s.crashIsSignedOff()
	last := s.serving("web", 1)[0] // of the version without the script
	s.asctl("group", "delete", "web", "--force", "--yes", "--wait")
	s.wantPosts(last, "begun", "log-2 OTHER")
	s.lostHostIsSignedOff()
}

func (s *hookStory) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a cut one is a wrong one
	id := filepath.Base(r.URL.Path)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.posts[id] = append(s.posts[id], string(body))
}

func (s *hookStory) fileWith(text string) string {
	file := filepath.Join(s.TempDir(), "file.yaml")
	s.must(os.WriteFile(file, []byte(text), 0o600))
	return file
}

// wantPosts waits until the instance is through its hooks, and compares all that their jobs have posted.
func (s *hookStory) wantPosts(i instance, want ...string) {
	s.Helper()
	s.eventually(i.id()+" is through its hooks", func() error {
		out, _ := s.try("instance", "get", "web/"+i.id(), "-o", "json")
		if !strings.Contains(out, `"TERMINATING_PROCEED"`) && !strings.Contains(out, `"TERMINATED"`) && !strings.Contains(out, "NOT_FOUND") {
			return errors.New(out)
		}
		return nil
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := s.posts[i.id()]; !slices.Equal(got, want) {
		jobs, _ := s.try("job", "list", "-o", "wide")
		s.Errorf("the jobs of %s have posted %q, want %q\n%s", i.id(), got, want, jobs)
	}
}

// lostHostIsSignedOff comes last, since the instance stays on record until its host is back.
func (s *hookStory) lostHostIsSignedOff() {
	s.asctl("apply", "--wait", "-f", s.fileWith(fmt.Sprintf(hookedFiles, 4, "")))
	both := s.serving("web", 2)
	n := slices.IndexFunc(both, func(i instance) bool { return i.Host == "h2" })
	if n < 0 {
		s.Fatalf("none is on h2: %+v", both)
	}
	s.hosts["h2"].PowerOff()
	s.wantPosts(both[n], "signed off")
}

func (s *hookStory) scaleInSavesThroughAnElection() {
	both := s.serving("web", 2)
	stays, leaves := "web/"+both[0].id(), "web/"+both[1].id()
	s.asctl("instance", "protect", stays)
	s.asctl("instance", "exec", leaves, "--", "touch", "/hold")
	s.asctl("group", "set-desired", "web", "1")
	s.awaitOutput("RUNNING", "job", "list", "web")
	s.asctl("instance", "unprotect", stays)
	job := "web/" + filepath.Base(strings.TrimSpace(s.asctl("job", "list", "web", "-o", "name")))
	s.awaitOutput("saving with ", "job", "logs", job)
	s.killLeader()
	s.asctl("instance", "exec", leaves, "--", "sh", "-c", "sleep 4; rm /hold") // the new leader looks at the job meanwhile
	s.wantPosts(both[1], "begun", "log-1 SCALE_IN")
	if out := s.asctl("job", "logs", job); strings.Contains(out, "sesame") || strings.Contains(out, "with .") {
		s.Errorf("the secret is missing, or not masked: %.200s", out)
	}
	s.Log(s.asctl("job", "list", "web", "-o", "wide"))
}

func (s *hookStory) deploySaves() {
	old := s.serving("web", 1)[0]
	s.asctl("apply", "--wait", "-f", s.fileWith(fmt.Sprintf(hookedFiles, 2, "")))
	s.wantPosts(old, "begun", "log-1 DEPLOY")
}

func (s *hookStory) badLaunchJobRollsBack() {
	const script = `files: [{path: /prepare.sh, content: "echo filling; echo the cache is $((6*7)) days old; exit 3"}]`
	out, err := s.try("apply", "--wait", "-f", s.fileWith(fmt.Sprintf(hookedFiles, 3, script)+launchHook))
	if err == nil {
		s.Fatalf("the deploy has succeeded:\n%s", out)
	}
	s.Log(out)
	s.awaitOutput("ROLLED_BACK", "group", "get", "web", "-o", "json")
	s.wantText(strings.Join(strings.Fields(s.asctl("explain", "group", "web")), " "), "the cache is 42 days old")
}

func (s *hookStory) crashIsSignedOff() {
	i := s.serving("web", 1)[0]
	_, err := s.hosts[i.Host].Client.ContainerKill(s.Context(), i.MachineID, client.ContainerKillOptions{})
	s.must(err)
	s.wantPosts(i, "signed off")
}
