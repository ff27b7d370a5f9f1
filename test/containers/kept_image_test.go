package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/test/tier"
)

const keptImageManifest = `
kind: Configuration
metadata: {name: shop}
spec:
  provider: containers
  image: %q
  ports: [8080]
  env: {X: %q}
  providerConfig: {keepImage: true, volumes: ["shop_data:/data"]}
---
kind: Group
metadata: {name: shop}
spec:
  minSize: 1
  maxSize: 1
  exclusive: true
  configuration: {name: shop}
  zones: [{zone: a}]
  rollout: {onChange: REFRESH, checkpointDelay: 1s, bakeTime: 1s}
`

// TestKeepImageUpgradesOnlyOnPurpose starts where Docker Compose has left h2: with the data, and an image whose tag has
// moved in the registry since.
func TestKeepImageUpgradesOnlyOnPurpose(t *testing.T) {
	tier.Soak(t, "projects", "containerd")
	w := startHosts(t, "./testdata/app")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	r := w.startRegistry()
	r.push("A")
	pull, err := h2.Client.ImagePull(t.Context(), reusedTag, client.ImagePullOptions{})
	w.must(err)
	w.must(pull.Wait(t.Context()))
	_, err = h2.Client.VolumeCreate(t.Context(), client.VolumeCreateOptions{Name: "shop_data"})
	w.must(err)
	r.push("B")
	w.startCluster(fmt.Sprintf(tagProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.awaitOutput("h2", "host", "list")
	apply := func(variable string) {
		file := filepath.Join(t.TempDir(), "shop.yaml")
		w.must(os.WriteFile(file, fmt.Appendf(nil, keptImageManifest, reusedTag, variable), 0o600))
		t.Log(w.asctl("apply", "-f", file, "--wait"))
	}

	apply("1")
	r.wantServed("h2:A")
	apply("2")
	r.wantServed("h2:A")
	w.asctl("group", "refresh", "shop", "--all", "--wait")
	r.wantServed("h2:B")
	r.push("C")
	apply("1")
	r.wantServed("h2:B")
	w.asctl("group", "rollback", "shop", "--wait")
	r.wantServed("h2:B")
}

func TestARefreshRefusesAVolumeThatItWouldLose(t *testing.T) {
	tier.Soak(t, "projects")
	w := startHosts(t, "./testdata/app")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	r := w.startRegistry()
	w.startCluster(fmt.Sprintf(tagProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	w.awaitOutput("h2", "host", "list")
	r.push("A", "/cache")
	w.asctl("configuration", "create", "shop", "--provider", "containers", "--image", reusedTag, "--port", "8080",
		"--provider-config", `{"keepImage": true}`)
	w.asctl("group", "create", "shop", "--configuration", "shop", "--min", "1", "--max", "1", "--zone", "a",
		"--on-change", "refresh", "--checkpoint-delay", "0s", "--bake-time", "0s")
	before := w.serving("shop", 1)[0].Name

	r.push("B", "/cache", "/uploads")
	out, err := w.try("group", "refresh", "shop", "--all", "--wait")
	w.wantText(out, "declares VOLUME /uploads")
	if err == nil || w.serving("shop", 1)[0].Name != before {
		t.Fatalf("the refresh has replaced the instance, or succeeded: %v", err)
	}

	t.Log("a named volume lets it pass, and the old image had the other path too")
	w.asctl("configuration", "update", "shop", "--provider-config", `{"keepImage": true, "volumes": ["uploads:/uploads"]}`)
	w.awaitOutput("SUCCESSFUL", "group", "get", "shop", "--jq", ".refresh.state")
	w.asctl("group", "refresh", "shop", "--all", "--wait")
	r.wantServed("B")
}
