package docker

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
)

const repositoryPassword = "Zq7-tulip-93-granite"

// backupRig has an engine, and an S3 server with a repository on that engine's loopback interface.
type backupRig struct {
	*volumeRig
	s3       *resticttest.Server
	settings providers.RepositorySettings
}

func newBackupRig(t *testing.T, d *daemon) *backupRig {
	for program, from := range map[string]string{"restic": "restic", "rclone": "rclone", "busybox": "busybox-static"} {
		contracttest.NeedProgram(t, program, from)
	}
	r := &backupRig{volumeRig: &volumeRig{T: t, d: d, p: newProvider(t, d)}}
	if orPanic(r.engine().findImage(t.Context(), resticttest.Image)) == nil {
		succeed(t, dockertest.ImportRestic(t.Context(), d.Client, resticttest.Image))
	}
	succeed(t, r.onHost("busybox", "ip", "link", "set", "lo", "up").Run())
	r.s3 = orPanic(resticttest.New(resticttest.Options{Address: "127.0.0.1:0", Network: r.network(), CapacityBytes: 1 << 30}))
	t.Cleanup(r.s3.Close)
	r.settings = providers.RepositorySettings{
		Location: r.s3.Location(), Password: repositoryPassword, Credentials: resticttest.Credentials(), Image: resticttest.Image,
	}
	r.fails(r.listError(), providers.NotFound, "does not exist")
	succeed(t, r.repository().Create(t.Context()))
	return r
}

func runBackupTests(t *testing.T, tests map[string]func(*backupRig)) {
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := newBackupRig(t, sharedDaemon(t))
			test(r)
			r.await("no temporary container is left", func() bool { return len(r.containers(copierPrefix)) == 0 })
		})
	}
}

func (r *backupRig) engine() *engine { return r.p.engines[testHost] }

func (r *backupRig) repository() *repository { return r.p.repository(r.settings, fence(1), testHost) }

func (r *backupRig) network() string {
	return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), r.d.Network.Fd())
}

func (r *backupRig) onHost(argv ...string) *exec.Cmd {
	return exec.CommandContext(r.Context(), "nsenter", append([]string{"--net=" + r.network()}, argv...)...)
}

func (r *backupRig) listError() error {
	_, err := r.repository().List(r.Context())
	return err
}

func (r *backupRig) wantSnapshots(count int) []providers.Snapshot {
	r.Helper()
	listed, err := r.repository().List(r.Context())
	if err != nil || len(listed) != count {
		r.Fatalf("snapshots %+v, error %v, want %d", listed, err, count)
	}
	return listed
}

func (r *backupRig) save(request providers.SaveRequest) providers.Snapshot {
	r.Helper()
	saved, err := r.repository().Save(r.Context(), request)
	succeed(r.T, err)
	return saved
}

func (r *backupRig) saveError(request providers.SaveRequest) error {
	_, err := r.repository().Save(r.Context(), request)
	return err
}

func streamOf(from io.Reader) providers.SaveRequest {
	return providers.SaveRequest{Time: time.Now(), Stream: func(to io.Writer) error {
		_, err := io.Copy(to, from)
		return err
	}}
}

func (r *backupRig) saveText(text string) string { return r.save(streamOf(strings.NewReader(text))).ID }

func (r *backupRig) read(id string) string {
	r.Helper()
	var content bytes.Buffer
	succeed(r.T, r.repository().Read(r.Context(), id, &content))
	return content.String()
}

func (r *backupRig) fails(err error, class providers.Class, words ...string) {
	r.Helper()
	r.Log(err)
	contracttest.WantError(r.T, err, class, words...)
	r.wantNoCredential(fmt.Sprint(err))
}

func (r *backupRig) wantNoCredential(text string) {
	r.Helper()
	for _, secret := range []string{repositoryPassword, resticttest.AccessKey, resticttest.SecretKey, r.settings.Location} {
		if strings.Contains(text, secret) {
			r.Errorf("%q is in %q", secret, text)
		}
	}
}

func (r *backupRig) await(what string, holds func() bool) {
	r.Helper()
	for deadline := time.Now().Add(40 * time.Second); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.Fatal("not in time: ", what)
		}
	}
}

func (r *backupRig) containers(prefix string) (names []string) {
	for _, c := range orPanic(r.engine().allContainers(r.Context())) {
		if strings.HasPrefix(nameOf(c), prefix) {
			names = append(names, nameOf(c))
		}
	}
	return names
}

// objects returns the files of the bucket that match.
func (r *backupRig) objects(pattern string) []string {
	return orPanic(filepath.Glob(r.s3.Path(pattern)))
}

// script returns the specification of a machine that runs a script with a secret.
func (r *backupRig) script(script string, volumes ...string) providers.MachineSpec {
	spec := r.spec(resticttest.Image, volumes...)
	spec.Command = []string{"sh", "-ec", script}
	spec.Secrets = map[string]providers.Secret{"PASSWORD": {Value: "hunter2-hunter2"}}
	return spec
}

func (r *backupRig) idleMachine(volumes ...string) providers.Machine {
	return launch(r.T, r.p, r.script("exec sleep 1000", volumes...))
}

func dumpOf(m providers.Machine, script string) providers.SaveRequest {
	return providers.SaveRequest{Time: time.Now(), Instance: m.Instance, Dump: []string{"sh", "-c", script}}
}

func (r *backupRig) shell(container, script string) string {
	r.Helper()
	var output bytes.Buffer
	command := pipedCommand{container: container, args: []string{"sh", "-ec", script}, stdout: &output, stderr: &output}
	if code, err := r.engine().runPiped(r.Context(), command); code != 0 || err != nil {
		r.Fatalf("%s: code %d, error %v: %s", script, code, err, &output)
	}
	return output.String()
}

// inVolume runs a script in the directory of a volume, which it creates if necessary.
func (r *backupRig) inVolume(name, script string) string {
	r.Helper()
	command := exec.Command("sh", "-ec", script)
	command.Dir = orPanic(r.d.Client.VolumeCreate(r.Context(), client.VolumeCreateOptions{Name: name})).Volume.Mountpoint
	output, err := command.CombinedOutput()
	if err != nil {
		r.Fatalf("%s: %v: %s", script, err, output)
	}
	return string(output)
}

// startHangingDump returns when restic has its lock and the dump runs.
func (r *backupRig) startHangingDump(ctx context.Context, in *repository, m providers.Machine) <-chan error {
	ended := make(chan error, 1)
	go func() {
		_, err := in.Save(ctx, dumpOf(m, "echo part; touch /started; /bin/sleep 999 | cat; echo rest"))
		ended <- err
	}()
	r.await("the dump starts", func() bool { return r.shell(m.ID, "rm /started || true") == "" })
	return ended
}

// awaitOnlyMainProcess also finds orphans, since process 1 reaps none.
func (r *backupRig) awaitOnlyMainProcess(m providers.Machine) {
	r.Helper()
	r.await("the dump ends", func() bool { return len(strings.Fields(r.shell(m.ID, "echo /proc/[0-9]*"))) == 2 })
}
