package containers_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const (
	builtProject = `
name: shop
services:
  migrate:
    image: shop-web
    command: [release]
  web:
    build: {context: ., args: [RELEASE, API_TOKEN]}
    expose: [8080]
    deploy: {replicas: 2}
    depends_on:
      migrate: {condition: service_completed_successfully}
    x-as:
      hostnames: [shop.example.com]
      group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}
`
	// The step WORKDIR shows its argument in the build's output.
	builtDockerfile = `FROM scratch
COPY app /app
COPY base /base
COPY code /code
ARG RELEASE
ARG API_TOKEN
ENV RELEASE=$RELEASE
WORKDIR /$API_TOKEN
ENTRYPOINT ["/app"]
`
	buildToken = "hunter2-of-the-build"
)

// builtWorld has a project with a Dockerfile, and an engine that stands for the user's computer.
type builtWorld struct {
	composeProject
	computer *dockertest.Host
}

func startBuilds(t *testing.T) builtWorld {
	tier.NeedNamed(t, "docker-compose")
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	w := startHosts(t, "./testdata/app")
	for _, h := range w.hosts {
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
	}
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	w.startCluster(fmt.Sprintf(interruptedProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	computer, err := dockertest.StartHost(w.Context(), 3)
	w.must(err)
	w.Cleanup(computer.Close)
	t.Setenv("DOCKER_HOST", computer.Endpoint())
	t.Setenv("BUILDX_CONFIG", t.TempDir())
	b := builtWorld{composeProject{world: w, dir: w.bin}, computer}
	b.write("compose.yaml", builtProject)
	b.write("Dockerfile", builtDockerfile)
	b.writeRandom("base", 20<<20)
	b.edit("one")
	b.awaitOutput("h2", "host", "list")
	return b
}

func (b builtWorld) write(name, text string) {
	b.must(os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600))
}

func (b builtWorld) writeRandom(name string, size int) {
	content := make([]byte, size)
	rand.Read(content)
	b.write(name, string(content))
}

// edit changes the last layer, and what the application says at /release.
func (b builtWorld) edit(release string) {
	b.writeRandom("code", 1<<20)
	b.write(".env", "RELEASE="+release+"\nAPI_TOKEN="+buildToken+"\n")
}

func (b builtWorld) wantRelease(release string) {
	b.Helper()
	for _, n := range b.Nodes {
		if !n.Running() {
			continue
		}
		b.eventually("release "+release+" at "+n.ID, func() error {
			got, err := visitShop(n, "/release")
			if err == nil && got != release {
				err = errors.New(got)
			}
			return err
		})
	}
}

func (b builtWorld) docker(h *dockertest.Host, args ...string) string {
	b.Helper()
	out, err := exec.Command("docker", append([]string{"-H", h.Endpoint()}, args...)...).CombinedOutput()
	if err != nil {
		b.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func (b builtWorld) image(service string) string {
	return strings.TrimSpace(b.asctl("configuration", "get", service, "-n", "shop", "--jq", ".image"))
}

func layerFiles(n *nodes.Node) []string {
	files, _ := filepath.Glob(filepath.Join(n.Dir, "data", "layers", "*", "*"))
	return files
}

// awaitLayers waits until each node that runs has that many files.
func (b builtWorld) awaitLayers(count int) {
	b.Helper()
	b.eventually(strconv.Itoa(count)+" files on each node", func() error {
		for _, n := range b.Nodes {
			if files := layerFiles(n); n.Running() && len(files) != count {
				return fmt.Errorf("%s has %q", n.ID, files)
			}
		}
		return nil
	})
}

func TestAComposeProjectIsBuiltAndShippedWithoutARegistry(t *testing.T) {
	tier.Real(t, "containerd")
	b := startBuilds(t)

	b.want(0, "not checked: the builds of web", "apply", "--dry-run")
	out, err := b.command("apply", "--wait").CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !strings.Contains(string(out), "| ") || strings.Contains(string(out), buildToken) {
		t.Fatalf("the build's output must be there, without the token: %v", err)
	}
	b.wantRelease("one")
	first := b.image("web")
	if !strings.HasPrefix(first, "as.internal/shop/web:") || b.image("migrate") != first {
		t.Fatalf("web runs %s, and migrate %s", first, b.image("migrate"))
	}

	t.Log("an unchanged project restarts nothing")
	before := b.inService("web", ".name")
	b.want(0, "the images that run are taken for unchanged", "diff")
	b.want(0, "web: the cluster has all layers of "+first, "apply", "--wait")
	if after := b.inService("web", ".name"); after != before {
		t.Errorf("the instances were %s, and are %s", before, after)
	}

	t.Log("a change of the code sends only its layer")
	b.edit("two")
	b.want(0, "web: sent 1.0 MiB of", "apply", "--wait")
	b.wantRelease("two")

	t.Log("the nodes alone bring the first image back")
	b.computer.PowerOff()
	leader, err := b.Leader(b.Context())
	b.must(err)
	leader.Kill()
	for _, h := range b.hosts {
		b.docker(h, "image", "prune", "--all", "--force")
		if _, err := h.Client.ImageInspect(b.Context(), first); err == nil {
			t.Fatal("the first image is still on the host")
		}
	}
	b.asctl("group", "rollback", "web", "-n", "shop", "--wait")
	b.wantRelease("one")
}

// Each step has an accident after which the image must still reach a host that lacks it.
func TestTheNodesRepairTheirLayers(t *testing.T) {
	tier.Soak(t, "builds", "containerd")
	b := startBuilds(t)
	b.want(0, "project shop is ready", "apply", "--wait")
	leader, err := b.Leader(b.Context())
	b.must(err)
	files := len(layerFiles(leader))
	b.awaitLayers(files)

	t.Log("the leader's layers are damaged")
	for _, file := range layerFiles(leader) {
		damage(b.world, file)
	}
	b.launchFromTheNodes()
	b.wantRelease("one")

	t.Log("a node is wiped")
	wiped := b.Followers(leader)[0]
	wiped.Kill()
	b.must(os.RemoveAll(filepath.Join(wiped.Dir, "data")))
	b.startNodes()
	b.awaitLayers(files)

	t.Log("all nodes lose their layers")
	before := b.inService("web", ".name")
	for _, n := range b.Nodes {
		b.must(n.Signal(syscall.SIGSTOP))
	}
	for _, n := range b.Nodes {
		b.must(os.RemoveAll(filepath.Join(n.Dir, "data", "layers")))
	}
	for _, n := range b.Nodes {
		b.must(n.Signal(syscall.SIGCONT))
	}
	b.awaitOutput("asctl image push IMAGE --name web -n shop", "doctor", "-n", "shop")
	b.want(0, "web: sent", "apply", "--wait")
	if out, _ := b.try("doctor", "-n", "shop"); strings.Contains(out, "lack image") || b.inService("web", ".name") != before {
		t.Errorf("the same image must end the finding, and restart nothing:\n%s", out)
	}
}

// damage changes a byte in the middle of a file, and leaves its size and time.
func damage(w *world, path string) {
	info, err := os.Stat(path)
	w.must(err)
	content, err := os.ReadFile(path)
	w.must(err)
	content[len(content)/2] ^= 1
	w.must(os.WriteFile(path, content, 0o600))
	w.must(os.Chtimes(path, info.ModTime(), info.ModTime()))
}

// launchFromTheNodes stops web, empties the hosts' image stores of it, and starts it again.
func (b builtWorld) launchFromTheNodes() {
	b.asctl("group", "update", "web", "-n", "shop", "--min", "0", "--desired", "0", "--wait")
	for _, h := range b.hosts {
		b.eventually("the image is removed", func() error {
			_, err := h.Client.ImageRemove(b.Context(), b.image("web"), client.ImageRemoveOptions{})
			if err != nil && strings.Contains(err.Error(), "No such image") {
				return nil
			}
			return err
		})
	}
	b.asctl("group", "update", "web", "-n", "shop", "--min", "2", "--desired", "2", "--wait")
}

func TestANamespaceCannotRunOrDetectTheImageOfAnother(t *testing.T) {
	tier.Soak(t, "builds", "containerd")
	b := startBuilds(t)
	b.want(0, "project shop is ready", "apply", "--wait")
	name := b.image("web")
	b.asctl("namespace", "create", "other")

	absent := "as.internal/shop/web:000000000000"
	for _, image := range []string{name, absent} {
		out, err := b.try("configuration", "create", "thief", "-n", "other", "--provider", "engines", "--image", image)
		if err == nil || !strings.Contains(out, "can run only the images that were pushed to it") {
			t.Errorf("%s: %v\n%s", image, err, out)
		}
	}

	id := b.docker(b.hosts["h1"], "image", "inspect", "--format", "{{.Id}}", name)
	hex := strings.TrimPrefix(id, "sha256:")
	unknown := strings.Repeat("0123456789abcdef", 4)
	spellings := []func(hex string) string{
		func(hex string) string { return "sha256:" + hex },
		func(hex string) string { return hex },
		func(hex string) string { return hex[:12] },
		func(hex string) string { return "as.internal/shop/web@sha256:" + hex },
		func(hex string) string { return name + "@sha256:" + hex },
	}
	for n, spell := range spellings {
		real := b.outcomeInOther(fmt.Sprint("real-", n), spell(hex))
		invented := b.outcomeInOther(fmt.Sprint("invented-", n), spell(unknown))
		t.Logf("%s: %s", spell(hex), real)
		if strings.Contains(real, "release one") || real != invented {
			t.Errorf("%s gives\n%s\nand an image that does not exist\n%s", spell(hex), real, invented)
		}
	}

	t.Log("with the content, the other namespace sends all layers, and runs its own image")
	out := b.asctl("image", "push", "shop-web", "-n", "other")
	if !strings.Contains(out, "sending layer 1 of") {
		t.Errorf("the push has found layers of the first namespace:\n%s", out)
	}
	lines := strings.Fields(out)
	if outcome := b.outcomeInOther("own", lines[len(lines)-1]); !strings.Contains(outcome, "release one") {
		t.Errorf("its own image gives %s", outcome)
	}
}

// outcomeInOther returns what the namespace other learns about an image by asking for it and by running it, without the
// words that differ anyway.
func (b builtWorld) outcomeInOther(group, image string) string {
	response, err := browser.Post("http://"+b.Nodes[0].HTTP+"/v1/namespaces/other/configurations:inspectImage", "application/json",
		strings.NewReader(fmt.Sprintf(`{"configuration": {"provider": "engines", "image": %q}}`, image)))
	b.must(err)
	defer response.Body.Close()
	facts, err := io.ReadAll(response.Body)
	b.must(err)
	b.asctl("configuration", "create", group, "-n", "other", "--provider", "engines", "--image", image)
	b.asctl("group", "create", group, "-n", "other", "--configuration", group, "--max", "0")
	job, _ := b.try("job", "run", group, "-n", "other", "--wait", "--", "release")
	words := slices.DeleteFunc(strings.Fields(string(facts)+" "+job), func(word string) bool {
		return strings.ContainsAny(word, "0123456789")
	})
	return strings.Join(words, " ")
}
