package containers_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
)

const (
	registryAddress = "198.19.1.1:5000"
	repositoryURL   = "http://" + registryAddress + "/v2/shop"
	dockerType      = "application/vnd.docker."
)

// registry is a docker-registry with the repository shop. Images are pushed without an engine, so no host's tag moves.
type registry struct {
	*world
	process *os.Process
	layer   []byte
}

func (w *world) startRegistry() *registry {
	contracttest.NeedProgram(w.T, "docker-registry", "docker-registry")
	dir := w.TempDir()
	config := fmt.Appendf(nil, `{version: 0.1, http: {addr: %q},
  storage: {filesystem: {rootdirectory: %q}, delete: {enabled: true}}}`, registryAddress, dir)
	w.must(os.WriteFile(filepath.Join(dir, "config"), config, 0o600))
	program := exec.CommandContext(w.Context(), "docker-registry", "serve", filepath.Join(dir, "config"))
	w.must(program.Start())
	w.Cleanup(func() { _ = program.Wait() })
	w.eventually("the registry listens", func() error {
		_, err := get(registryAddress, "/v2/")
		return err
	})
	layer, err := dockertest.Archive(filepath.Join(w.bin, "app"))
	w.must(err)
	return &registry{world: w, process: program.Process, layer: layer}
}

func (r *registry) send(method, url, contentType string, body []byte) http.Header {
	r.Helper()
	request, err := http.NewRequestWithContext(r.Context(), method, url, bytes.NewReader(body))
	r.must(err)
	request.Header.Set("Content-Type", contentType)
	response, err := browser.Do(request)
	r.must(err)
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode >= http.StatusMultipleChoices {
		r.Fatalf("%s %s: %s: %s", method, url, response.Status, text)
	}
	return response.Header
}

func digestOf(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// describe returns the members by which a manifest refers to the content.
func describe(mediaType string, content []byte) string {
	return fmt.Sprintf(`"mediaType": %q, "size": %d, "digest": %q`, dockerType+mediaType, len(content), digestOf(content))
}

func (r *registry) upload(content []byte) {
	location := r.send(http.MethodPost, repositoryURL+"/blobs/uploads/", "", nil).Get("Location")
	r.send(http.MethodPut, location+"&digest="+digestOf(content), "application/octet-stream", content)
}

// push gives shop:latest an image for two architectures that serves the release, and returns the digest of its index.
func (r *registry) push(release string, volumes ...string) string {
	const manifestType, indexType = "distribution.manifest.v2+json", "distribution.manifest.list.v2+json"
	r.upload(r.layer)
	var declared []string
	for _, path := range volumes {
		declared = append(declared, fmt.Sprintf("%q: {}", path))
	}
	var variants [][]byte
	for _, architecture := range []string{"s390x", runtime.GOARCH} {
		config := fmt.Appendf(nil, `{"architecture": %q, "os": "linux",
			"config": {"Entrypoint": ["/app"], "Env": ["RELEASE=%s"], "Volumes": {%s}}, "rootfs": {"type": "layers", "diff_ids": [%q]}}`,
			architecture, release, strings.Join(declared, ","), digestOf(r.layer))
		r.upload(config)
		manifest := fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q, "config": {%s}, "layers": [{%s}]}`,
			dockerType+manifestType, describe("container.image.v1+json", config), describe("image.rootfs.diff.tar", r.layer))
		r.send(http.MethodPut, repositoryURL+"/manifests/"+digestOf(manifest), dockerType+manifestType, manifest)
		variants = append(variants, fmt.Appendf(nil, `{%s, "platform": {"architecture": %q, "os": "linux"}}`,
			describe(manifestType, manifest), architecture))
	}
	index := fmt.Appendf(nil, `{"schemaVersion": 2, "mediaType": %q, "manifests": [%s]}`,
		dockerType+indexType, bytes.Join(variants, []byte(",")))
	r.send(http.MethodPut, repositoryURL+"/manifests/latest", dockerType+indexType, index)
	return digestOf(index)
}

func (r *registry) remove(digest string) {
	r.send(http.MethodDelete, repositoryURL+"/manifests/"+digest, "", nil)
}
