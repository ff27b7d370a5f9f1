package containers_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/rig"
)

const (
	repositoryPassword = "repository-password-7d41"
	bucketAddress      = "198.19.200.1"
	backupSettings     = `
master-key: {file: {{.Shared}}/master-key}
webhook-allow: 127.0.0.0/8
backup:
  repository: %s
  password: {file: {{.Shared}}/repository-password}
  credentials: {file: {{.Shared}}/repository-credentials}
  restic-image: %s
providers:
  balancer:
    edge: {type: builtin, pools: {web: {listen: "{{.Balancer}}", mode: http}}}
  compute:
    engines:
      type: docker
      host-lost-after: 30s
      pull: never
      hosts:
`
)

// backupWorld is a cluster with a repository. It fails the test if asctl or a node prints a credential.
type backupWorld struct {
	*world
	bucket *resticttest.Server
}

type backupOptions struct {
	hosts   []int  // the default is h1
	nodes   int    // the default is 1
	withTLS bool   // and so with authorization
	release string // the directory of the programs; the default are those of this tree
	// privatePorts turns the setting on.
	privatePorts bool
	// isSmall gives each host 1 GiB. cloud is the URL of an LXD, which becomes the provider "cloud".
	isSmall bool
	cloud   string
	// bucket has a repository already. The default is a new one.
	bucket *resticttest.Server
}

func startBackups(t *testing.T, o backupOptions) backupWorld {
	for program, source := range map[string]string{
		"dockerd": "docker.io", "iptables": "iptables", "ip": "iproute2", "tini": "tini", "haproxy": "haproxy",
		"busybox": "busybox-static", "pgrep": "procps", "restic": "restic", "rclone": "rclone",
	} {
		contracttest.NeedProgram(t, program, source)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers need root")
	}
	w := backupWorld{world: &world{T: t, release: o.release, hosts: map[string]*dockertest.Host{}}, bucket: o.bucket}
	if w.bucket == nil {
		w.bucket = w.startBucket()
	}
	if o.hosts == nil {
		o.hosts = []int{1}
	}
	settings := fmt.Sprintf(backupSettings, w.bucket.Location(), resticttest.Image)
	if o.privatePorts {
		settings = strings.Replace(settings, "pull: never", "pull: never\n      private-ports: {}", 1)
	}
	for _, number := range o.hosts {
		_ = exec.Command("ip", "link", "delete", fmt.Sprint("host", number)).Run() // that of the last test may linger
		var flags []string
		if o.isSmall {
			flags = w.limitContainers(number)
		}
		h, err := dockertest.StartHost(w.Context(), number, flags...)
		w.must(err)
		w.Cleanup(h.Close)
		if o.isSmall {
			w.run(h.Command("sh", "-ec", reportOneGiB, h.Path("meminfo")))
		}
		w.must(dockertest.ImportRelay(w.Context(), h.Client))
		w.must(dockertest.ImportRestic(w.Context(), h.Client, resticttest.Image))
		w.hosts[fmt.Sprint("h", number)] = h
		settings += fmt.Sprintf("        h%d: {zone: default, endpoint: %q, address: %s}\n", number, h.Endpoint(), h.Address)
	}
	if o.cloud != "" {
		settings += fmt.Sprintf("    cloud: {type: incus, url: %q}\n", o.cloud)
	}
	w.createNodes(o, settings)
	w.setLogin(repositoryPassword, resticttest.Credentials())
	w.startNodes()
	for name := range w.hosts {
		w.awaitOutput(name, "host", "list")
	}
	w.asctl("cluster", "test-backups", "--create")
	return w
}

func (w backupWorld) startBucket() *resticttest.Server {
	w.run(exec.Command("ip", "link", "set", "lo", "up"))
	w.run(exec.Command("ip", "address", "replace", bucketAddress, "dev", "lo"))
	bucket, err := resticttest.New(resticttest.Options{Address: bucketAddress + ":0", CapacityBytes: 1 << 30})
	w.must(err)
	w.Cleanup(bucket.Close)
	return bucket
}

func (w backupWorld) createNodes(o backupOptions, settings string) {
	options := nodes.Options{
		Binary: w.program("asserver"), Dir: w.TempDir(), Size: max(o.nodes, 1), Providers: settings, LogLevel: "debug",
	}
	if o.withTLS {
		w.must(options.UseCertificates())
		w.Setenv("AS_CACERT", options.Dir+"/pki/ca.pem")
		w.Setenv("AS_CLIENT_CERT", options.Dir+"/pki/admin.pem")
		w.Setenv("AS_CLIENT_KEY", options.Dir+"/pki/admin-key.pem")
	}
	var err error
	w.Cluster, err = nodes.New(options)
	w.must(err)
	w.Cleanup(func() {
		if w.Failed() {
			w.Log(w.try("doctor"))
		}
		w.Stop()
		for _, n := range w.Nodes {
			for _, fault := range n.Faults(backupCredentials...) {
				w.Error(fault)
			}
			if log, _ := os.ReadFile(n.LogFile()); w.Failed() {
				w.Logf("the end of the log of %s:\n%s", n.ID, log[max(0, len(log)-3000):])
			}
		}
	})
}

// setLogin counts from the next start of a node.
func (w backupWorld) setLogin(password string, credentials []string) {
	w.writeFile(filepath.Join(w.Dir, "repository-password"), password)
	w.writeFile(filepath.Join(w.Dir, "repository-credentials"), strings.Join(credentials, "\n"))
}

func (w backupWorld) writeFile(path, text string) { w.must(os.WriteFile(path, []byte(text), 0o600)) }

// databasePassword is the start of the password of each database.
const databasePassword = "database-password-"

var backupCredentials = []string{repositoryPassword, resticttest.AccessKey, resticttest.SecretKey, databasePassword}

func (w backupWorld) wantNoCredential(where, text string) {
	w.Helper()
	for _, credential := range backupCredentials {
		if strings.Contains(text, credential) {
			w.Errorf("%s has the credential %s:\n%.5000q", where, credential, text)
		}
	}
}

func (w backupWorld) try(args ...string) (string, error) {
	w.Helper()
	out, err := w.world.try(args...)
	w.wantNoCredential("asctl "+strings.Join(args, " "), out)
	return out, err
}

// asctl returns the standard output of a command that must succeed.
func (w backupWorld) asctl(args ...string) string {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 5*time.Minute)
	defer cancel()
	var messages strings.Builder
	command := exec.CommandContext(ctx, w.program("asctl"), append(args, "--addr", strings.Join(w.GRPCAddresses(), ","))...)
	command.Stderr = &messages
	out, err := command.Output()
	w.wantNoCredential(command.String(), string(out)+messages.String())
	if err != nil {
		w.Fatalf("%s: %v\n%s%s", command, err, out, &messages)
	}
	return strings.TrimSpace(string(out))
}

// decode reads the JSON that a command of asctl prints.
func (w backupWorld) decode(result any, args ...string) {
	w.Helper()
	w.must(json.Unmarshal([]byte(w.asctl(append(args, "-o", "json")...)), result))
}

func dockerOn(h *dockertest.Host, args ...string) *exec.Cmd {
	return exec.Command("docker", append([]string{"--host", h.Endpoint()}, args...)...)
}

func (w backupWorld) importDatabase(h *dockertest.Host, d *databaseKind) {
	contracttest.NeedProgram(w.T, d.program, d.debian)
	if _, err := h.Client.ImageInspect(w.Context(), d.image); err == nil {
		return
	}
	if d == sqliteKind { // it needs only a shell beside its program
		w.must(dockertest.ImportRestic(w.Context(), h.Client, d.image, "/usr/bin/sqlite3"))
		return
	}
	built, err := rig.OfficialImage(w.Context(), d.service)
	w.must(err)
	load := exec.Command("sh", "-ec", rig.LoadImage, built, d.image, h.Endpoint())
	load.Dir = w.TempDir()
	w.run(load)
}
