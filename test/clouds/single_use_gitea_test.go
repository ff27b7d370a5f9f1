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
	server := command("web")
	check(r.T, server.Start())
	r.Cleanup(func() { _ = server.Wait() }) // the context has killed it
	r.eventually("Gitea responds", func() (any, bool) {
		_, err := r.askGitea(http.MethodGet, "/version", "")
		return err, err == nil
	})
	return map[string]string{"gitea-api": token, "gitea-runner": lastWord("actions generate-runner-token")}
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
	r := start(t, newDocker(t, 24))
	for id, value := range r.startGitea() {
		r.Credentials = append(r.Credentials, value)
		_, err := r.try(value, "secret", "set", id)
		check(t, err)
	}
	var running atomic.Int32
	mayEnd := make(chan struct{})
	gate := serve(t, 24, func(http.ResponseWriter, *http.Request) {
		running.Add(1)
		<-mayEnd
	})
	script := "GATE=" + gate + "\n" + readFile(t, "testdata/gitea_runner.sh")
	blocks := strings.Split(readFile(t, "../../docs/scaling/single-use.md"), "```yaml\n")
	recipe, _, _ := strings.Cut(blocks[len(blocks)-1], "```")
	_, err := r.try(strings.NewReplacer(
		"https://gitea.example.com", giteaURL, "provider: docker", "provider: cloud",
		"gitea/act_runner:latest", fmt.Sprintf("tiny\n  command: [/busybox, sh, -ec, %q]", script),
	).Replace(recipe), "apply", "-f", "-")
	check(t, err)

	_, err = r.askGitea(http.MethodPost, "/user/repos", `{"name": "shop", "auto_init": true}`)
	check(t, err)
	for n, branch := range []string{"one", "two"} {
		file := fmt.Sprintf(`{"new_branch": %q, "content": %q}`, branch, base64.StdEncoding.EncodeToString([]byte(workflow)))
		_, err = r.askGitea(http.MethodPost, "/repos/ci/shop/contents/.gitea/workflows/test.yaml", file)
		check(t, err)
		r.eventually("all jobs run", func() (any, bool) { return running.Load(), int(running.Load()) == 3*(n+1) })
	}
	r.inService("runner", 6)
	close(mayEnd)
	r.awaitFinished("runner", 6)
	if jobs, err := r.askGitea(http.MethodGet, "/admin/actions/jobs?status=success", ""); !strings.Contains(jobs, `"total_count":6`) {
		t.Errorf("successful jobs: %s, %v", jobs, err)
	}
}
