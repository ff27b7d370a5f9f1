package config

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/providers/accesslist/file"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/compute/process"
	"github.com/asctl/as/internal/providers/compute/sim"
)

func load(t *testing.T, file string, args ...string) (Config, error) {
	t.Helper()
	var s Config
	flags := pflag.NewFlagSet("asserver", pflag.ContinueOnError)
	s.Register(flags)
	if file != "" {
		name := filepath.Join(t.TempDir(), "node.yaml")
		if err := os.WriteFile(name, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--config", name)
	}
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return s, s.Load(flags)
}

const node = `
node-id: n1
data-dir: data
initial-cluster: n1=127.0.0.1:7490,n2=127.0.0.1:7491,n3=127.0.0.1:7492
`

func TestEveryFlagIsAKeyOfTheFile(t *testing.T) {
	var s Config
	flags := pflag.NewFlagSet("asserver", pflag.ContinueOnError)
	s.Register(flags)
	flags.VisitAll(func(f *pflag.Flag) {
		value := map[string]string{"string": "x", "bool": "true", "int": "7", "duration": "7s"}[f.Value.Type()]
		if f.Name == "cluster-secret" || f.Name == "master-key" || f.Name == "backup-password" || f.Name == "backup-credentials" {
			value = "{env: X}"
		}
		name := filepath.Join(t.TempDir(), "node.yaml")
		if err := os.WriteFile(name, []byte(f.Name+": "+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.File = name
		if err := s.readFile(flags); (err == nil) == OnlyFlag(f.Name) || (err == nil) != f.Changed {
			t.Errorf("%s in a file: %v; the flag has %q", f.Name, err, f.Value)
		}
	})
}

func TestFlagWinsOverEnvironmentOverFileOverDefault(t *testing.T) {
	t.Setenv("ASSERVER_GRPC_ADDR", "127.0.0.1:2")
	t.Setenv("ASSERVER_HTTP_ADDR", "127.0.0.1:2")
	s, err := load(t, node+"grpc-addr: 127.0.0.1:3\nhttp-addr: 127.0.0.1:3\nraft-addr: 127.0.0.1:7490\ncluster-name: prod\n", "--grpc-addr", "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	if s.Server.GRPCAddr != "127.0.0.1:1" || s.Server.HTTPAddr != "127.0.0.1:2" || s.Server.ClusterName != "prod" || s.logLevel != "info" {
		t.Errorf("got %+v", s.Server)
	}
}

func TestDiskTimeoutIsReadAndBounded(t *testing.T) {
	for text, want := range map[string]time.Duration{"": 3 * time.Second, "disk-timeout: 500ms\n": 500 * time.Millisecond, "disk-timeout: 60s\n": time.Minute} {
		if s, err := load(t, node+text); err != nil || s.Server.DiskTimeout != want {
			t.Errorf("%q: %s, %v", text, s.Server.DiskTimeout, err)
		}
	}
	for _, text := range []string{"0s", "499ms", "61s", "-1s", "3"} {
		if _, err := load(t, node+"disk-timeout: "+text+"\n"); err == nil || !strings.Contains(err.Error(), "disk-timeout: ") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestPathsAreRelativeToTheFile(t *testing.T) {
	s, err := load(t, node+"providers: {compute: {local: {type: process, directory: var/instances}}}\n")
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(s.File)
	if want := filepath.Join(dir, "data"); s.Server.DataDir != want {
		t.Errorf("data-dir is %s, want %s", s.Server.DataDir, want)
	}
	if got, want := s.Server.Providers.Compute["local"].(*process.Settings).Directory, filepath.Join(dir, "var/instances"); got != want {
		t.Errorf("directory is %s, want %s", got, want)
	}
}

func TestBackupsAreASectionOfTheFile(t *testing.T) {
	s, err := load(t, node+"backup: {directory: var/backup, interval: 30m, keep: 7}\n", "--backup-keep", "9")
	want := backup.Settings{Directory: filepath.Join(filepath.Dir(s.File), "var/backup"), Interval: 30 * time.Minute, Keep: 9}
	if err != nil || s.Server.Backup != want {
		t.Errorf("got %+v, %v, want %+v", s.Server.Backup, err, want)
	}
	for text, want := range map[string]string{
		"{interval: 59s}": "backup-interval: must be at least 1m0s", "{keep: 0}": "backup-keep: must be at least 1",
		"{dir: x}": "line 5: backup.dir: unknown key",
	} {
		if _, err := load(t, node+"backup: "+text+"\n"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// secretFile writes a file with that mode and returns its name.
func secretFile(t *testing.T, text string, mode os.FileMode) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(name, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(name, mode); err != nil { // whatever the umask is
		t.Fatal(err)
	}
	return name
}

func TestTheClusterSecretIsReadFromAFileOrTheEnvironment(t *testing.T) {
	t.Setenv("SECRET_OF_THE_TEST", "one secret of the test\nanother secret of the test\n")
	name := secretFile(t, "one secret of the test\n", 0o600)
	beyond := strings.ReplaceAll(node, "127.0.0.1", "192.0.2.1")
	for _, test := range []struct {
		file string
		args []string
		want string
	}{
		{file: beyond + "cluster-secret: {file: " + name + "}\n", want: "file:" + name},
		{file: beyond + "cluster-secret: {env: SECRET_OF_THE_TEST}\n", want: "env:SECRET_OF_THE_TEST"},
		{file: beyond, args: []string{"--cluster-secret", "file:" + name}, want: "file:" + name},
		{file: beyond + "cluster-secret: {file: other}\n", args: []string{"--cluster-secret", "env:SECRET_OF_THE_TEST"}, want: "env:SECRET_OF_THE_TEST"},
		{file: beyond, args: []string{"--raft-addr", "0.0.0.0:7490", "--insecure", "--cluster-secret", "file:" + name}, want: "file:" + name},
		{file: node, want: ""},
	} {
		s, err := load(t, test.file, test.args...)
		if err != nil {
			t.Errorf("%s %v: %v", test.file, test.args, err)
		} else if got := s.Server.ClusterSecret.String(); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
	relative := "../" + filepath.Base(filepath.Dir(name)) + "/secret" // directories of a test are neighbours
	if s, err := load(t, node+"cluster-secret: {file: "+relative+"}\n"); err != nil || s.Server.ClusterSecret.File != name {
		t.Errorf("a path relative to the file: %q, %v; want %q", s.Server.ClusterSecret.File, err, name)
	}
}

func TestSettingsOfProvidersAreRead(t *testing.T) {
	s, err := load(t, node+`
providers:
  compute:
    sim: {type: sim, launch-delay: 2s, zone-capacity: {a: 7}, directory: sim, seed: 9}
  balancer:
    edge: {type: builtin, pools: {web: {listen: "127.0.0.1:7500", mode: http, health-check: {http: /healthz, interval: 1s}}}}
  access-list:
    files: {type: file, directory: access, reload-command: "true"}
`)
	if err != nil {
		t.Fatal(err)
	}
	cloud := s.Server.Providers.Compute["sim"].(*sim.Settings)
	if cloud.LaunchDelay != 2*time.Second || cloud.ZoneCapacity["a"] != 7 || cloud.Seed != 9 {
		t.Errorf("sim is %+v", cloud)
	}
	pool := s.Server.Providers.Balancer["edge"].(*builtin.Settings).Pools["web"]
	if pool.Listen != "127.0.0.1:7500" || pool.HealthCheck.HTTP != "/healthz" {
		t.Errorf("pool is %+v", pool)
	}
	if s.Server.Providers.AccessList["files"].(*file.Settings).ReloadCommand != "true" {
		t.Error("reload-command is lost")
	}
}

func TestMistakesAreNamedWithTheirPlace(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		args []string
		want string
	}{
		"unknown key":              {file: node + "data-dri: x\n", want: `line 5: data-dri: unknown key`},
		"unknown key of provider":  {file: node + "providers:\n  compute:\n    sim: {type: sim, directory: d, launch: 1s}\n", want: `line 7: providers.compute.sim: unknown key "launch"; the keys are launch-delay, `},
		"unknown type":             {file: node + "providers:\n  compute:\n    c: {type: cloud}\n", want: `line 7: providers.compute.c.type: "cloud" must be one of cli, docker, hetzner, incus, libvirt, openstack, plugin, process, proxmox, sim`},
		"broken yaml":              {file: "node-id: [\n", want: "line 2: did not find expected node content"},
		"key given twice":          {file: node + "node-id: n2\n", want: "already defined"},
		"bad duration":             {file: node + "providers: {compute: {sim: {type: sim, launch-delay: soon}}}\n", want: `providers.compute.sim.launch-delay: "soon" must be a duration, such as 1m30s`},
		"no data directory":        {args: []string{"--node-id", "n1", "--initial-cluster", "n1=127.0.0.1:7490"}, want: "data-dir: required"},
		"not in initial cluster":   {file: node, args: []string{"--node-id", "n9"}, want: "initial-cluster: must include this node, n9"},
		"bad initial cluster":      {file: node, args: []string{"--initial-cluster", "n1"}, want: `"n1" must be ID=HOST:PORT`},
		"beyond loopback":          {file: node, args: []string{"--http-addr", "0.0.0.0:7480"}, want: "only with --insecure"},
		"grpc address of no host":  {file: node, args: []string{"--grpc-addr", ":7400", "--insecure"}, want: "advertise-grpc-addr: required, because other nodes cannot connect to :7400"},
		"joins from no host":       {file: node, args: []string{"--grpc-addr", "0.0.0.0:7400", "--insecure", "--join", "127.0.0.2:7400"}, want: "advertise-grpc-addr: required"},
		"host with port":           {file: node + "http-hosts: \"as.example.net, n1.example.net:7480\"\n", want: `http-hosts: "n1.example.net:7480" must be a host name`},
		"webhooks to no prefix":    {file: node + "webhook-allow: 127.0.0.0/8, 10.0.0.1\n", want: `webhook-allow: "10.0.0.1" must be a prefix`},
		"webhooks to host bits":    {file: node + "webhook-allow: 127.0.0.1/8\n", want: `webhook-allow: "127.0.0.1/8" has bits beyond its length; use 127.0.0.0/8`},
		"collector without scheme": {file: node + "otlp-endpoint: collector:4317\n", want: "otlp-endpoint: must be http://HOST:PORT"},
		"collector with password":  {file: node + "otlp-endpoint: http://me:secret@collector:4317\n", want: "otlp-endpoint: must be http://HOST:PORT"},
		"secret without insecure":  {file: node, args: []string{"--raft-addr", "0.0.0.0:7490", "--cluster-secret", "file:" + secretFile(t, "one secret of the test", 0o600)}, want: "raft-addr: 0.0.0.0:7490 is not a loopback address"},
		"part of tls":              {file: node + "tls: {cert-file: n1.pem}\n", want: "tls-cert-file, tls-key-file and tls-ca-file are required together"},
		"tls files not there":      {file: node + "tls: {cert-file: /nowhere/c, key-file: /nowhere/k, ca-file: /nowhere/a}\n", want: "open /nowhere/k: no such file"},
		"unknown key of tls":       {file: node + "tls: {cipher: none}\n", want: "line 5: tls.cipher: unknown key"},
		"tls is not a mapping":     {file: node + "tls: on\n", want: "tls: must be a mapping"},
		"wrong client policy":      {file: node + "tls: {client-certificates: maybe}\n", want: "must be off, optional or required"},
		"tokens without data":      {file: "node-id: n1\nauth-enabled: true\n", want: "auth-enabled: needs data-dir"},
		"client policy alone":      {file: node + "tls: {client-certificates: required}\n", want: "needs tls-cert-file"},
		"raft beyond loopback":     {file: node, args: []string{"--raft-addr", "0.0.0.0:7490", "--insecure"}, want: "cluster-secret: required without tls, because nodes connect to 0.0.0.0:7490"},
		"nodes beyond loopback":    {file: strings.ReplaceAll(node, "127.0.0.1", "n.example"), want: "cluster-secret: required without tls, because nodes connect to n.example:7490"},
		"secret in clear":          {file: node + "cluster-secret: the secret itself\n", want: "line 5: cluster-secret: must be {file: PATH} or {env: NAME}"},
		"secret from nowhere":      {file: node + "cluster-secret: {}\n", want: "cluster-secret: must be {file: PATH} or {env: NAME}"},
		"secret from two places":   {file: node + "cluster-secret: {file: a, env: B}\n", want: "cluster-secret: must be {file: PATH} or {env: NAME}"},
		"secret with a typo":       {file: node + "cluster-secret: {flie: a}\n", want: "cluster-secret: must be {file: PATH} or {env: NAME}"},
		"secret as a flag":         {file: node, args: []string{"--cluster-secret", "the secret itself"}, want: "must be file:PATH or env:NAME, never the secret itself"},
		"secret that is not there": {file: node + "cluster-secret: {file: /nowhere/secret}\n", want: "cluster-secret: open /nowhere/secret: no such file"},
		"secret in no variable":    {file: node + "cluster-secret: {env: NOT_SET_HERE}\n", want: "cluster-secret: the environment variable NOT_SET_HERE is not set"},
		"secret that all can read": {file: node + "cluster-secret: {file: " + secretFile(t, "one secret of the test", 0o644) + "}\n", want: "has mode 0644 and must be private to its owner: chmod 600"},
		"secret that is short":     {file: node + "cluster-secret: {file: " + secretFile(t, "short", 0o600) + "}\n", want: "at least 16 are required"},
		"bad node id":              {file: node, args: []string{"--node-id", "N 1"}, want: "node-id"},
		"sim without directory":    {file: node + "providers: {compute: {sim: {type: sim}}}\n", want: "providers.compute.sim.directory: required with several nodes"},
		"bad mode":                 {file: node + "providers: {balancer: {b: {type: builtin, pools: {web: {listen: \"127.0.0.1:1\", mode: udp}}}}}\n", want: `providers.balancer.b.pools.web.mode: "udp" must be http or tcp`},
		"bad address pool":         {file: node + "providers: {compute: {p: {type: process, directory: d, address-pool: x}}}\n", want: `providers.compute.p.address-pool: "x" must be a network, such as 127.77.0.0/16`},
		"file missing":             {args: []string{"--config", "/nowhere/node.yaml"}, want: "no such file"},
		"missing type of provider": {file: node + "providers: {compute: {p: {directory: d}}}\n", want: `providers.compute.p.type: "" must be one of`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := load(t, test.file, test.args...)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want it to say %q", err, test.want)
			}
		})
	}
}

func TestDevNeedsNothingAndKeepsTheProvidersOfTheFile(t *testing.T) {
	s, err := load(t, "", "--dev", "--data-dir", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	p := s.Server.Providers
	if p.Compute["local"] == nil || p.Compute["sim"] == nil || p.Balancer["edge"] == nil || p.AccessList["files"] == nil {
		t.Errorf("providers are %+v", p)
	}
	own := `providers: {compute: {own: {type: sim}}, metric-source: {own: {type: prometheus, url: "http://127.0.0.1:9090"}}}`
	if s, err = load(t, own, "--dev", "--data-dir", t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if p = s.Server.Providers; p.Compute["local"] == nil || p.Compute["own"] == nil || p.MetricSource["own"] == nil {
		t.Errorf("with a file, providers are %+v", p)
	}
}

func TestAMisspeltVariableIsFound(t *testing.T) {
	for _, name := range []string{"ASSERVER_NODEID", "ASSERVER_NODE_ID", "ASSERVER_CONFIG", "ASSERVER_OUR_SECRET"} {
		t.Setenv(name, "n1")
	}
	var c Config
	flags := pflag.NewFlagSet("asserver", pflag.ContinueOnError)
	c.Register(flags)
	c.Server.ClusterSecret.Env = "ASSERVER_OUR_SECRET"
	if got := c.UnknownVariables(flags); !slices.Equal(got, []string{"ASSERVER_NODEID"}) {
		t.Errorf("got %v", got)
	}
}

func TestAuditAndLimitsAreSections(t *testing.T) {
	s, err := load(t, node+"audit: {file: log/audit.jsonl, required: true, keep: 3}\nlimits: {requests-per-second: 5}\n")
	if err != nil {
		t.Fatal(err)
	}
	a := s.Server.Audit
	if a.File != filepath.Join(filepath.Dir(s.File), "log/audit.jsonl") || !a.Required || a.Keep != 3 || a.MaxSizeMiB != 100 || s.Server.Limits.RequestsPerSecond != 5 {
		t.Errorf("%+v %+v", a, s.Server.Limits)
	}
	for text, want := range map[string]string{
		"audit: {required: true}\n": "audit-required: needs audit-file", "limits: {burst: -1}\n": "limits-burst: must be at least 0, not -1",
	} {
		if _, err := load(t, node+text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestDockerNeedsDevAndAnEngineOnThisComputer(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket must be short
	engine, err := new(net.ListenConfig).Listen(t.Context(), "unix", "engine")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	for _, test := range []struct{ endpoint, file, want string }{
		{"unix://engine", "node-id: n1", "only possible with --dev"},
		{"unix://engine", "{dev: true, providers: {compute: {containers: {type: sim}}}}", "already has a provider"},
		{"unix://missing", "dev: true", "start Docker"},
		{"ssh://engine", "dev: true", "must be on this computer"},
	} {
		t.Setenv("DOCKER_HOST", test.endpoint)
		if _, err := load(t, test.file, "--docker"); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
	t.Setenv("DOCKER_HOST", "unix://engine")
	s, err := load(t, "", "--dev", "--docker", "--data-dir", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if p := s.Server.Providers.Compute; p["containers"] == nil || p["local"] == nil {
		t.Errorf("providers are %+v", p)
	}
}
