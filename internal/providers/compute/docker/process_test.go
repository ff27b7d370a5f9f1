package docker

import (
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestTheKeysOfAProcessAreChecked(t *testing.T) {
	for config, want := range map[string]string{
		`{"healthCommand": {"test": ["CMD-SHELL", "pg_isready"], "interval": "1m30s", "startPeriod": "0s"}}`: "",
		`{"healthCommand": {"retries": 5}, "healthcheck": true}`:                                             "",
		`{"workingDir": "/srv", "hostname": "db_1.example", "entrypoint": false, "keepImage": true}`:         "",

		`{"stopSignal": "SIGRTMIN+3"}`:                    "",
		`{"stopSignal": "quit"}`:                          "",
		`{"stopSignal": "9"}`:                             "",
		`{"stopSignal": "0"}`:                             "such as SIGQUIT",
		`{"stopSignal": "SIGQUITE"}`:                      "such as SIGQUIT",
		`{"healthCommand": {"test": ["pg_isready"]}}`:     "must be [CMD, PROGRAM",
		`{"healthCommand": {"test": ["CMD-SHELL", " "]}}`: "must be [CMD, PROGRAM",
		`{"healthCommand": {"test": ["NONE"]}}`:           "set healthcheck: false",
		`{"healthCommand": {"test": "true"}}`:             "healthCommand.test is a JSON string",
		`{"healthCommand": {"interval": "5"}}`:            `interval "5" must be a duration`,
		`{"healthCommand": {"timeout": "-1s"}}`:           `timeout "-1s" must be a duration`,
		`{"healthCommand": {"startPeriod": "1us"}}`:       "at least 1ms",
		`{"healthCommand": {"retries": -1}}`:              "must not be negative",
		`{"healthCommand": {"start_period": "1s"}}`:       `unknown field "start_period"`,
		`{"healthCommand": {}, "healthcheck": false}`:     "remove one of them",
		`{"workingDir": "srv"}`:                           "absolute path",
		`{"hostname": "a b"}`:                             "at most 64",
		`{"hostname": "` + strings.Repeat("a", 65) + `"}`: "at most 64",
	} {
		p, spec := new(Provider), providers.MachineSpec{Image: "shop", Config: []byte(config)}
		if want != "" {
			contracttest.WantError(t, p.ValidateSpec(spec), providers.InvalidConfiguration, want)
			continue
		}
		succeed(t, p.ValidateSpec(spec))
	}
}

func TestPortVariableFalseLeavesPortToEnv(t *testing.T) {
	spec := providers.MachineSpec{Image: "shop", Ports: []int32{80}, Config: []byte(`{"portVariable": false}`)}
	if env := environment(spec); slices.Contains(env, "PORT=80") {
		t.Errorf("the container gets %q", env)
	}
	spec.Env = map[string]string{"PORT": "3000"}
	succeed(t, new(Provider).ValidateSpec(spec))
	if env := environment(spec); !slices.Contains(env, "PORT=3000") {
		t.Errorf("the container gets %q", env)
	}
}

const exitOfGoAfterQuit = 2

func TestAContainerIsCheckedAndStoppedAsItsConfigurationSays(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	spec := specOf(testInstance)
	spec.Config = []byte(`{"workingDir": "/srv/shop", "hostname": "shop", "stopSignal": "SIGQUIT",
		"healthCommand": {"test": ["CMD", "/machine", "check"], "interval": "200ms", "retries": 1}}`)
	m := launch(t, p, spec)
	listed(t, p, testInstance,
		hasCheck(providers.CheckFailing, `healthCommand fails: exit status 1; last output: "not ready"`))
	d.setHealth(t, m.ID, "ok")
	listed(t, p, testInstance, hasCheck(providers.CheckPassing, ""))

	succeed(t, p.Stop(t.Context(), fence(1), testHost, testInstance, time.Minute))
	c := orPanic(p.engines[testHost].inspect(t.Context(), m.ID))
	if c.State.ExitCode != exitOfGoAfterQuit || c.Config.WorkingDir != "/srv/shop" || c.Config.Hostname != "shop" {
		t.Errorf("exit status %d with %+v", c.State.ExitCode, c.Config)
	}
}

func TestTheKeysOfAProcessCombineWithThoseOfTheImage(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	const image = "with-entry-point"
	source := client.ImageImportSource{Source: archiveOf("empty", ""), SourceName: "-"}
	imported := orPanic(d.Client.ImageImport(t.Context(), source, image, client.ImageImportOptions{Changes: []string{
		`ENTRYPOINT ["/enter"]`, `CMD ["/serve"]`, `HEALTHCHECK --interval=1h --retries=7 CMD ["/check"]`,
	}}))
	orPanic(io.Copy(io.Discard, imported))
	succeed(t, imported.Close())
	create := func(spec providers.MachineSpec, config string) *container.InspectResponse {
		spec.Image = image
		spec.Command = nil
		spec.Config = []byte(config)
		m := orPanic(p.Ensure(t.Context(), fence(1), spec))
		return orPanic(p.engines[testHost].inspect(t.Context(), m.ID))
	}
	c := create(specOf(testInstance), `{"entrypoint": false, "healthCommand": {"interval": "2s"}}`)
	want := &container.HealthConfig{Test: []string{"CMD", "/check"}, Interval: 2 * time.Second, Retries: 7}
	if c.Path != "/serve" || !reflect.DeepEqual(c.Config.Healthcheck, want) {
		t.Errorf("the instance runs %s with the check %+v", c.Path, c.Config.Healthcheck)
	}

	job := specOf("j-1", "/migrate")
	job.Job = &providers.JobSpec{}
	c = create(job, `{"entrypoint": false, "healthCommand": {"test": ["CMD", "/machine", "check"]}}`)
	if c.Path != "/migrate" || !slices.Equal(c.Config.Healthcheck.Test, []string{"NONE"}) {
		t.Errorf("the job runs %s %q with the check %+v", c.Path, c.Args, c.Config.Healthcheck)
	}
}

func TestKeepImagePullsOnlyWhatIsMissingOrRenewed(t *testing.T) {
	tier.Real(t)
	r := newRemoteImage(t)
	t.Cleanup(func() { r.removeImages(t) })
	p := r.leader(t, pullMissing)
	kept := func(version string) providers.MachineSpec {
		spec := r.spec(version)
		spec.Config = []byte(`{"keepImage": true}`)
		return spec
	}
	r.pullByHand(t) // as docker compose has done
	r.release.Store(1)
	if dockertest.UsesContainerdStore() { // there the image's origin may take one lookup
		orPanic(p.engine(testHost).digestOfTag(t.Context(), kept("db@1")))
	}
	requests := r.requests.Load()
	first := kept("db@1")
	succeed(t, p.Prepare(t.Context(), testHost, first))
	first.ImageDigest = orPanic(p.ResolveImage(t.Context(), testHost, first)).Digest
	r.wantRelease(t, p, first, "0")
	preDeploy := kept("db@2")
	preDeploy.Job = &providers.JobSpec{FreshImage: true}
	r.wantRelease(t, p, preDeploy, "0")
	if first.ImageDigest == "" || r.requests.Load() != requests {
		t.Errorf("the digest is %q, after %d requests to the registry", first.ImageDigest, r.requests.Load()-requests)
	}

	r.pullByHand(t)
	r.wantRelease(t, p, first, "0")

	r.release.Store(2)
	renewed := kept("db@1#1")
	renewed.RenewImage = true
	r.wantRelease(t, p, renewed, "2")
	r.wantRelease(t, p, first, "0")

	r.removeImages(t)
	r.wantRelease(t, p, kept("db@3"), "2")
}

func TestTheKeysOfAProcessUnderPodman(t *testing.T) {
	tier.Soak(t, "docker")
	d := newPodman(t)
	p := newProvider(t, d)
	spec := specOf(testInstance)
	spec.Image = d.build(t, `ENTRYPOINT ["/missing"]`+"\n"+`CMD ["/machine"]`)
	spec.Command = nil
	spec.Config = []byte(`{"workingDir": "/srv/shop", "hostname": "shop", "stopSignal": "SIGQUIT", "entrypoint": false,
		"healthCommand": {"test": ["CMD", "/machine", "check"], "interval": "1h", "retries": 1}}`)
	m := launch(t, p, spec)
	_ = d.Podman("healthcheck", "run", m.ID).Run() // as its timer would; the check fails
	listed(t, p, testInstance,
		hasCheck(providers.CheckFailing, `healthCommand fails: exit status 1; last output: "not ready"`))

	succeed(t, p.Stop(t.Context(), fence(1), testHost, testInstance, time.Minute))
	c := orPanic(p.engines[testHost].inspect(t.Context(), m.ID))
	if c.State.ExitCode != exitOfGoAfterQuit || c.Config.WorkingDir != "/srv/shop" || c.Config.Hostname != "shop" {
		t.Errorf("exit status %d with %+v", c.State.ExitCode, c.Config)
	}

	spec.Image = d.build(t, `ENTRYPOINT ["/missing"]`)
	spec.Instance = "i-0000000000000000b"
	if _, err := p.Ensure(t.Context(), fence(1), spec); err == nil || !strings.Contains(err.Error(), "has no command") {
		t.Errorf("an image without a command: %v", err)
	}
	spec.Args = []string{"/machine"}
	launch(t, p, spec)
	spec.Instance = "i-0000000000000000c"
	spec.Config = nil
	made := orPanic(p.Ensure(t.Context(), fence(1), spec))
	if c := orPanic(p.engines[testHost].inspect(t.Context(), made.ID)); c.Path != "/missing" {
		t.Errorf("without the key, the container runs %s", c.Path)
	}
}
