package docker

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

const testPasswd, testGroups = "root:x:0:0::/:\nnode:x:1000:1001::/home/node:\n", "staff:x:50:\n"

// nodeSpec returns a specification whose image has users and links, and no program.
func nodeSpec(t *testing.T, d *daemon) providers.MachineSpec {
	t.Helper()
	archive := fileArchive(
		ownFile("etc/passwd", testPasswd),
		file{Header: tar.Header{Typeflag: tar.TypeDir, Name: "run/", Mode: 0o750, Uid: 7, Gid: 8}},
		file{Header: tar.Header{Typeflag: tar.TypeSymlink, Name: "var/run", Linkname: "/run"}},
	)
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	options := client.ImageImportOptions{Changes: []string{"USER node", "ENV AS_URL=own AS_CACERT=/.as/ca.pem"}}
	response, err := d.Client.ImageImport(t.Context(), source, "node", options)
	succeed(t, err)
	_, err = io.Copy(io.Discard, response)
	succeed(t, err)
	succeed(t, response.Close())
	spec := specOf(testInstance)
	spec.Image = "node"
	return spec
}

func TestFilesAreInTheContainerBeforeItStarts(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p, spec := newProvider(t, d), nodeSpec(t, d)
	e := p.engine(testHost)
	e.node = nodeOf("CA", true, "10.0.0.1")
	e.node.OpenSecret = func(_, _ string, sealed []byte) (string, error) { return strings.ToLower(string(sealed)), nil }
	spec.Token, spec.Config = "asi_1", []byte(`{"init": true, "shmSizeMib": 128, "extraHosts": ["db:fd00::5"]}`)
	spec.Files = []autoscaling.File{{Path: "/var/run/keys/a", Secret: "a", Mode: "0400"}, {Path: "/é b", Content: "x\r\n"}}
	spec.Secrets = map[string]providers.Secret{"/var/run/keys/a": {Value: "horse", Sealed: []byte("HORSE")}}
	succeed(t, p.ValidateSpec(spec))
	succeed(t, e.create(t.Context(), fence(1), spec)) // the first leader gets no further
	for range 2 {
		_, err := p.Ensure(t.Context(), fence(2), spec)
		succeed(t, err)
	}
	c, err := e.inspect(t.Context(), containerName(testInstance))
	succeed(t, err)
	for name, want := range map[string]string{
		"/run/keys/a": "400 1000:1001 horse", "/é b": "444 1000:1001 x\r\n", "/.as/ca.pem": "444 0:0 CA\n",
		"/run/keys": "755 0:0 ", "/run": "750 7:8 ",
	} {
		found, err := d.Client.CopyFromContainer(t.Context(), c.ID, client.CopyFromContainerOptions{SourcePath: name})
		succeed(t, err)
		archive := tar.NewReader(found.Content)
		h, err := archive.Next()
		succeed(t, err)
		content, _ := io.ReadAll(archive)
		succeed(t, found.Content.Close())
		if got := fmt.Sprintf("%o %d:%d %s", h.Mode&0o777, h.Uid, h.Gid, content); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if shown := fmt.Sprint(c.Config, e.maskOf(c).Apply("a horse")); strings.Contains(shown, "horse") {
		t.Errorf("the secret is in %s", shown)
	}
	if !slices.Contains(c.Config.Env, "AS_URL=own") || !slices.Contains(c.Config.Env, "AS_ADDR=10.0.0.1:1") {
		t.Errorf("variables %v", c.Config.Env)
	}
	host := c.HostConfig
	if got := fmt.Sprint(*host.Init, host.ShmSize>>20, host.ExtraHosts); got != "true 128 [db:fd00::5]" {
		t.Errorf("init, shared memory and hosts: %s", got)
	}
}

func TestFilesThatDoNotFitTheImageFailTheLaunch(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p, spec := newProvider(t, d), nodeSpec(t, d)
	for n, test := range []struct{ path, config, want string }{
		{"/run", "", "is a directory"},
		{"/etc/passwd/a", "", "is a file"},
		{"/var/run/a", `{"volumes": ["data:/run"]}`, "on volume data"},
		{"/run/d/a", `{"volumes": ["data:/var/run/d"]}`, "on volume data"},
		{"/a", `{"user": "nobody"}`, `owner "nobody"`},
	} {
		spec.Instance, spec.Config = fmt.Sprintf("i-%017d", n), []byte(test.config)
		spec.Files = []autoscaling.File{{Path: test.path}}
		_, err := p.Ensure(t.Context(), fence(1), spec)
		// Docker 28.5.2 of Debian can read no container with a mount below an absolute link.
		isRefused := providers.ClassOf(err) == providers.UnknownOutcome
		if isRefused && strings.Contains(string(orPanic(os.ReadFile(d.Path("log")))), "var/run/d: path escapes") {
			t.Logf("NOT TESTED: %s: %v", test.config, err)
			continue
		}
		contracttest.WantError(t, err, providers.InvalidConfiguration, test.want)
	}
}

func TestOwnersAreNamesOrNumbers(t *testing.T) {
	files := map[string]string{"/etc/passwd": testPasswd, "/etc/group": testGroups}
	for owner, want := range map[string]string{
		"": "0 0", "node": "1000 1001", "1000": "1000 1001", "1000:1000": "1000 1000", "node:staff": "1000 50", "5": "5 0",
	} {
		uid, gid, err := ownerOf(owner, func(name string) string { return files[name] })
		if err != nil || fmt.Sprint(uid, gid) != want {
			t.Errorf("%q is %d:%d, %v; want %s", owner, uid, gid, err, want)
		}
	}
}

func TestBadPathsAndKeysAreRefused(t *testing.T) {
	for _, test := range []struct {
		path, config, want string
	}{
		{"/data/a", `{"volumes": ["data:/data/:ro"]}`, "on volume data"},
		{"/etc/hosts", "", "manages /etc/hosts"},
		{"/dev/shm/a", "", "manages /dev"},
		{"/a", `{"shmSizeMib": -1}`, "number -1"},
		{"/a", `{"extraHosts": ["db:example.com"]}`, "NAME:IP"},
	} {
		p, spec := &Provider{}, specOf(testInstance)
		spec.Files, spec.Config = []autoscaling.File{{Path: test.path}}, []byte(test.config)
		contracttest.WantError(t, p.ValidateSpec(spec), providers.InvalidConfiguration, test.want)
	}
}
