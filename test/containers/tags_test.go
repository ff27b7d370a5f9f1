package containers_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

const (
	reusedTag   = registryAddress + "/shop:latest"
	tagManifest = `
kind: Configuration
metadata: {name: shop}
spec: {provider: containers, image: %q, ports: [8080], env: {X: %q}}
---
kind: Group
metadata: {name: shop}
spec:
  minSize: 1
  maxSize: 6
  configuration: {name: shop}
  zones: [{zone: a}]
  rollout: {onChange: REFRESH, checkpointDelay: 1s, bakeTime: 1s}
`
	exclusiveManifest = `
kind: Configuration
metadata: {name: shop}
spec: {provider: containers, image: %q, ports: [8080], env: {X: exclusive}}
---
kind: Group
metadata: {name: shop}
spec:
  minSize: 1
  maxSize: 1
  exclusive: true
  configuration: {name: shop}
  zones: [{zone: a}]
  rollout: {onChange: REFRESH, checkpointDelay: 1s, bakeTime: 1s, preDeploy: {command: [release]}}
`
	tagProviders = `
providers:
  compute:
    containers:
      type: docker
      hosts:
        h1: {zone: a, endpoint: %q, address: %s}
        h2: {zone: a, endpoint: %q, address: %s}
`
)

// TestAVersionIsOneImage pushes to one tag again and again, and judges by what the containers serve.
func TestAVersionIsOneImage(t *testing.T) {
	tier.Soak(t, "containers", "containerd")
	w := startHosts(t, "./testdata/app")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	r := w.startRegistry()
	w.startCluster(fmt.Sprintf(tagProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.awaitOutput("h2", "host", "list")

	first := r.push("A")
	r.scaleOutRunsTheOldImage(first)
	r.applyTellsOfThePush()
	r.rollbackReturnsToTheOldImage()
	r.refreshOfAllGoesThereAndBack()
	r.pullByHandIsReported()
	r.deletedImageFailsOnlyARollback()
	r.exclusiveGroupKeepsTheImageOfItsPreDeploy()
}

func (r *registry) apply(variable string, flags ...string) string {
	r.Helper()
	file := filepath.Join(r.TempDir(), "shop.yaml")
	r.must(os.WriteFile(file, fmt.Appendf(nil, tagManifest, reusedTag, variable), 0o600))
	return r.asctl(append([]string{"apply", "-f", file}, flags...)...)
}

// wantServed checks what the containers serve, as in "h1:A h2:A".
func (r *registry) wantServed(want string) {
	r.Helper()
	var got []string
	for _, i := range r.serving("shop", len(strings.Fields(want))) {
		release, err := get(i.Endpoints[0].Address, "/release")
		r.must(err)
		got = append(got, i.Host+":"+release)
	}
	slices.Sort(got)
	withoutHosts := strings.NewReplacer("h1:", "", "h2:", "").Replace(strings.Join(got, " "))
	if strings.Join(got, " ") != want && withoutHosts != want {
		r.Fatalf("the containers serve %v, want %s", got, want)
	}
}

// pruneImages removes the images that no container has, as `docker image prune --all` does.
func (r *registry) pruneImages(hosts ...string) {
	for _, host := range hosts {
		options := client.ImagePruneOptions{Filters: client.Filters{}.Add("dangling", "false")}
		_, err := r.hosts[host].Client.ImagePrune(r.Context(), options)
		r.must(err)
	}
}

func (r *registry) awaitRefresh(state string) {
	r.Helper()
	r.eventually("the refresh is "+state, func() error {
		var g struct {
			Refresh struct{ State, Message string }
		}
		out, err := r.try("group", "get", "shop", "-o", "json")
		if err != nil || json.Unmarshal([]byte(out), &g) != nil || g.Refresh.State != state {
			return fmt.Errorf("%+v: %s", g, out)
		}
		return nil
	})
}

func (r *registry) scaleOutRunsTheOldImage(digest string) {
	r.asctl("host", "cordon", "containers/h2")
	r.apply("1", "--wait")
	r.wantServed("h1:A")
	if group := r.asctl("group", "get", "shop", "-o", "json"); !strings.Contains(group, digest) {
		r.Fatalf("the group lacks the digest of the index, %s:\n%s", digest, group)
	}
	r.eventually("h2 has the image", func() error {
		_, err := r.hosts["h2"].Client.ImageInspect(r.Context(), reusedTag)
		return err
	})
	r.push("B")
	r.pruneImages("h2")
	r.asctl("host", "uncordon", "containers/h2")
	r.asctl("group", "set-desired", "shop", "2")
	r.wantServed("h1:A h2:A")
	r.asctl("group", "set-desired", "shop", "4")
	r.killLeader()
	r.wantServed("A A A A")
	r.wantText(r.asctl("job", "run", "shop", "--", "release"), "release A")
	r.asctl("group", "set-desired", "shop", "2", "--wait")
}

func (r *registry) applyTellsOfThePush() {
	r.wantText(r.apply("1", "--wait"), "asctl group refresh shop --all")
	r.must(r.process.Signal(syscall.SIGSTOP))
	r.eventually("apply succeeds without a lookup", func() error {
		if out := r.apply("1", "--wait"); strings.Contains(out, "warning") {
			return errors.New(out)
		}
		return nil
	})
	r.asctl("group", "set-desired", "shop", "3")
	r.wantServed("A A A")
	r.must(r.process.Signal(syscall.SIGCONT))
}

func (r *registry) rollbackReturnsToTheOldImage() {
	r.apply("2")
	r.killLeader()
	r.awaitRefresh("SUCCESSFUL")
	r.wantServed("B B B")
	if out := r.apply("2"); strings.Contains(out, "warning") {
		r.Errorf("without a push: %s", out)
	}
	r.applyTellsOfABuildOnTheHost()
	r.pruneImages("h2")
	r.asctl("group", "rollback", "shop")
	r.killLeader()
	r.awaitRefresh("ROLLED_BACK")
	r.wantServed("A A A")
	r.apply("1", "--wait") // a third version
	r.asctl("group", "set-desired", "shop", "4")
	r.wantServed("A A A A")
	r.asctl("group", "set-desired", "shop", "2", "--wait")
}

// applyTellsOfABuildOnTheHost gives the pulled tag to a host's own image for a moment. The registry's tag stays.
func (r *registry) applyTellsOfABuildOnTheHost() {
	for _, h := range r.hosts {
		pulled, err := h.Client.ImageInspect(r.Context(), reusedTag)
		if err != nil { // the host has only the digest
			continue
		}
		r.must(dockertest.Import(r.Context(), h.Client, r.bin+"/app", "app")) // a prune may have removed it
		_, err = h.Client.ImageTag(r.Context(), client.ImageTagOptions{Source: "app", Target: reusedTag})
		r.must(err)
		r.wantText(r.apply("2"), "now names another image")
		_, err = h.Client.ImageTag(r.Context(), client.ImageTagOptions{Source: pulled.ID, Target: reusedTag})
		r.must(err)
		return
	}
	r.Fatal("no host has the tag")
}

func (r *registry) refreshOfAllGoesThereAndBack() {
	r.push("C")
	r.asctl("group", "refresh", "shop", "--all")
	r.killLeader()
	r.awaitRefresh("SUCCESSFUL")
	r.wantServed("C C")
	r.pruneImages("h1", "h2")
	r.asctl("group", "rollback", "shop", "--wait")
	r.wantServed("A A")
	r.asctl("group", "set-desired", "shop", "3")
	r.wantServed("A A A")
	if out, _ := r.try("doctor"); strings.Contains(out, "IMAGE") {
		r.Errorf("doctor: %s", out)
	}
}

func (r *registry) pullByHandIsReported() {
	r.push("D")
	for _, h := range r.hosts {
		pull, err := h.Client.ImagePull(r.Context(), reusedTag, client.ImagePullOptions{})
		r.must(err)
		r.must(pull.Wait(r.Context()))
	}
	r.asctl("group", "set-desired", "shop", "4")
	served := map[string]int{}
	for _, i := range r.serving("shop", 4) {
		release, _ := get(i.Endpoints[0].Address, "/release")
		served[release]++
	}
	if served["A"] != 3 || served["D"] != 1 {
		r.Fatalf("the containers serve %v", served)
	}
	out, _ := r.try("doctor")
	r.wantText(out, "runs two images")
	r.asctl("group", "set-desired", "shop", "2", "--wait")
}

func (r *registry) deletedImageFailsOnlyARollback() {
	deleted := r.push("E")
	r.asctl("group", "refresh", "shop", "--all", "--wait")
	r.wantServed("E E")
	r.push("F")
	r.apply("3", "--wait")
	r.wantServed("F F")
	r.remove(deleted)
	for id, h := range r.hosts {
		r.eventually(id+" lacks the image", func() error {
			r.pruneImages(id)
			if found, err := h.Client.ImageInspect(r.Context(), reusedTag+"@"+deleted); err == nil {
				return fmt.Errorf("it has %v", found.RepoDigests)
			}
			return nil
		})
	}
	out, err := r.try("group", "rollback", "shop", "--wait")
	if err == nil {
		r.Error("the rollback has succeeded")
	}
	r.wantText(out, deleted+" is gone from the registry")
	r.serving("shop", 2) // an engine may still have pulled it, so the rollback may have replaced one
	r.asctl("group", "set-desired", "shop", "4")
	r.serving("shop", 4)
	out, _ = r.try("doctor")
	r.wantText(out, "IMAGE_GONE")
}

func (r *registry) exclusiveGroupKeepsTheImageOfItsPreDeploy() {
	r.asctl("group", "delete", "shop", "--force", "--yes", "--wait")
	file := filepath.Join(r.TempDir(), "shop.yaml")
	r.must(os.WriteFile(file, fmt.Appendf(nil, exclusiveManifest, reusedTag), 0o600))
	r.push("bad")
	if out, err := r.try("apply", "-f", file, "--wait"); err == nil {
		r.Fatalf("the job has succeeded: %s", out)
	}
	r.push("G")
	r.asctl("apply", "-f", file, "--wait")
	r.wantServed("G")
	r.push("H")
	r.asctl("group", "refresh", "shop", "--all", "--wait")
	r.wantServed("H")
	r.pruneImages("h1", "h2")
	r.asctl("group", "rollback", "shop", "--wait")
	r.wantServed("G")
}
