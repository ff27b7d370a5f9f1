package clouds

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const (
	giteaNetwork  = 24 // below those of newNetwork
	giteaURL      = "http://198.19.24.1:3000"
	giteaPassword = "only-for-this-test"
	giteaSettings = `RUN_USER = nobody
[server]
HTTP_ADDR = 198.19.24.1
ROOT_URL = ` + giteaURL + `
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
`
	workflow = `on: push
jobs:
  test:
    runs-on: linux
    strategy: {matrix: {part: [1, 2, 3]}}
    steps: [{run: "true"}]
`
)

// startGitea runs Gitea with the administrator ci, and returns the recipe's secrets.
func (r *rig) startGitea() map[string]string {
	const nobody = 65534 // Gitea does not run as root
	dir := r.TempDir()
	settings := filepath.Join(dir, "app.ini")
	check(r.T, os.WriteFile(settings, []byte(giteaSettings), 0o600))
	for _, path := range []string{filepath.Dir(dir), dir, settings} {
		check(r.T, os.Chown(path, nobody, nobody))
	}
	command := func(words string) *exec.Cmd {
		c := exec.CommandContext(r.Context(), "gitea", append([]string{"-w", dir, "-c", settings}, strings.Fields(words)...)...)
		c.Dir = dir
		c.Env = []string{"HOME=" + dir, "USER=nobody", "PATH=" + os.Getenv("PATH")}
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		return c
	}
	lastWord := func(words string) string {
		out, err := command(words).CombinedOutput()
		all := strings.Fields(string(out))
		if err != nil || len(all) == 0 {
			r.Fatalf("gitea %s: %v\n%s", words, err, out)
		}
		return all[len(all)-1]
	}
	lastWord("migrate")
	lastWord("admin user create --admin --username ci --email ci@example.com --password " + giteaPassword)
	token := lastWord("admin user generate-access-token --raw --username ci --scopes read:admin")
	writer := lastWord("admin user generate-access-token --raw --username ci --token-name hook --scopes write:admin")
	server := command("web")
	check(r.T, server.Start())
	r.Cleanup(func() { _ = server.Wait() }) // the context has killed it
	r.eventually("Gitea responds", func() (any, bool) {
		_, err := r.askGitea(http.MethodGet, "/version", "")
		return err, err == nil
	})
	return map[string]string{"gitea-api": token, "gitea-admin": writer, "gitea-runner": lastWord("actions generate-runner-token")}
}

func (r *rig) askGitea(method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(r.Context(), method, giteaURL+"/api/v1"+path, strings.NewReader(body))
	check(r.T, err)
	request.SetBasicAuth("ci", giteaPassword)
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return string(text), err
}

// The jobs of a second push get runners only if the count includes the running ones of the first.
func TestSingleUseRecipeForGitea(t *testing.T) {
	tier.Soak(t, "clouds")
	contracttest.NeedProgram(t, "gitea", "gitea")
	contracttest.NeedProgram(t, "python3", "python3")
	r := start(t, newDocker(t, giteaNetwork).withProcesses())
	for id, value := range r.startGitea() {
		r.Credentials = append(r.Credentials, value)
		_, err := r.try(value, "secret", "set", id)
		check(t, err)
	}
	var running atomic.Int32
	statuses := make(chan int, 9) // each lets a job end; an error makes its runner crash
	r.applyGiteaRecipe(serve(t, giteaNetwork, func(w http.ResponseWriter, _ *http.Request) {
		running.Add(1)
		w.WriteHeader(<-statuses)
	}))
	_, err := r.askGitea(http.MethodPost, "/user/repos", `{"name": "shop", "auto_init": true}`)
	check(t, err)
	push := func(branch string) {
		want := running.Load() + 3
		file := fmt.Sprintf(`{"new_branch": %q, "content": %q}`, branch, base64.StdEncoding.EncodeToString([]byte(workflow)))
		_, err := r.askGitea(http.MethodPost, "/repos/ci/shop/contents/.gitea/workflows/test.yaml", file)
		check(t, err)
		r.eventually("all jobs run", func() (any, bool) { return running.Load(), running.Load() == want })
	}
	push("one")
	push("two")
	r.inService("runner", 6)
	for range 6 {
		statuses <- http.StatusOK
	}
	r.awaitFinished("runner", 6)
	r.awaitGiteaCount("jobs?status=success", 6)

	push("three")
	r.inService("runner", 3)
	statuses <- http.StatusInternalServerError
	r.awaitUnregistered(7)
	r.inService("runner", 3) // Gitea still counts the lost job, so the replacement is idle
	r.awaitGiteaCount("runners", 3)
	r.asctl("group", "delete", "runner", "--force", "--yes")
	r.eventually("the idle runner has gone, and the hook holds the busy ones", func() (any, bool) {
		out := r.asctl("instance", "list", "runner")
		return out, strings.Count(out, "TERMINATING") == 2 && strings.Count(out, "TERMINATING_WAIT") == 2
	})
	r.awaitGiteaCount("runners", 2)
	statuses <- http.StatusOK
	statuses <- http.StatusOK
	r.awaitGiteaCount("jobs?status=success", 8)
	r.awaitGiteaCount("runners", 0)
	r.awaitUnregistered(10)
}

func (r *rig) awaitUnregistered(want int) {
	r.Helper()
	r.eventually("each runner's hook has succeeded", func() (any, bool) {
		out := r.asctl("job", "list", "gitea-tools")
		return out, strings.Count(out, "SUCCEEDED") == want
	})
}

// applyGiteaRecipe applies the manual's files. A script stands in for act_runner, and a process for Python's container.
func (r *rig) applyGiteaRecipe(gate string) {
	script := "GATE=" + gate + "\n" + readFile(r.T, "testdata/gitea_runner.sh")
	standIns := strings.NewReplacer(
		"https://gitea.example.com", giteaURL,
		"docker\n  image: python:3-alpine", "local\n  command: [python3]",
		"docker\n  image: gitea/act_runner:latest", "cloud\n  image: tiny",
		"files: [", fmt.Sprintf("files: [{path: /run.sh, content: %q}, ", script),
		"[sh, -c,", "[/busybox, sh, -c,", "tini -- run.sh", "/busybox sh -e /run.sh",
	)
	r.Cleanup(func() { // after a failure, processes may still wait for CI jobs
		_, _ = r.try("", "group", "delete", "gitea-tools", "--force", "--skip-hooks", "--yes", "--wait")
	})
	_, section, _ := strings.Cut(readFile(r.T, "../../docs/scaling/single-use.md"), "## Run CI jobs of Gitea")
	for _, block := range strings.Split(section, "```yaml\n")[1:] {
		file, _, _ := strings.Cut(block, "```")
		_, err := r.try(standIns.Replace(file), "apply", "-f", "-")
		check(r.T, err)
	}
}

func (r *rig) awaitGiteaCount(list string, want int) {
	r.Helper()
	r.eventually(fmt.Sprintf("Gitea has %d %s", want, list), func() (any, bool) {
		out, err := r.askGitea(http.MethodGet, "/admin/actions/"+list, "")
		check(r.T, err)
		return out, strings.Contains(out, fmt.Sprintf(`"total_count":%d}`, want))
	})
}
