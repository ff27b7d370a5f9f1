package docker

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/tier"
)

func TestATrailerIsFoundInChunksOfAnySize(t *testing.T) {
	const data = "rows <TOK rows"
	whole := []byte(data + "<TOKEN>007")
	for size := 1; size <= len(whole); size++ {
		var passed bytes.Buffer
		output := &trailedOutput{to: &passed, marker: []byte("<TOKEN>"), ended: func() {}}
		for chunk := range slices.Chunk(whole, size) {
			if output.isWhole {
				t.Errorf("chunks of %d: whole before the end", size)
			}
			output.Write(chunk)
		}
		if passed.String() != data || !output.isWhole || output.code != 7 {
			t.Errorf("chunks of %d: passed %q, %+v", size, &passed, output)
		}
	}
}

func TestOnlyVanishedFilesMayBeMissingFromALiveBackup(t *testing.T) {
	const vanished = `{"message_type":"error","error":{"message":"open /volume/a: no such file or directory"}}`
	const unread = `{"message_type":"error","error":{"message":"read /volume/b: input/output error"}}`
	r := new(Provider).repository(providers.RepositorySettings{Location: "s3:x"}, fence(1), testHost)
	m := newResticMessages(r, nil, nil)
	m.read(vanished)
	succeed(t, m.outcome(exitIncomplete, true))
	contracttest.WantError(t, m.outcome(exitIncomplete, false), providers.Failed)
	m.read(unread)
	contracttest.WantError(t, m.outcome(exitIncomplete, true), providers.Failed, "/volume/b")
}

func TestRepository(t *testing.T) {
	tier.Soak(t, "repository")
	runBackupTests(t, map[string]func(*backupRig){
		"snapshots are tagged and forgotten":       keepsSnapshots,
		"wrong settings are named":                 namesWrongSettings,
		"a bad source leaves no snapshot":          refusesBadSources,
		"a slow reader loses no output":            losesNoOutput,
		"a cancelled dump leaves nothing":          cancelsDump,
		"a killed run's lock holds no call":        removesOwnLocks,
		"another cluster's lock stays":             sparesOtherLocks,
		"an outage ends a call":                    endsOnOutage,
		"a quiet dump and a slow bucket work":      outlastsSlowness,
		"a frozen host ends a call and its restic": endsOnFrozenHost,
		"a busy bucket is awaited":                 awaitsBusyBucket,
		"the cache hides no damage":                cachesSafely,
		"a full bucket is named":                   namesFullBucket,
		"damage is named":                          namesDamage,
		"sftp and rest work":                       reachesOtherBackends,
	})
}

func keepsSnapshots(r *backupRig) {
	ctx, repository := r.Context(), r.repository()
	succeed(r.T, repository.CheckWritable(ctx))
	state := r.saveText("state")
	r.inVolume("data", "echo rows >file")
	at := time.Date(2020, 1, 2, 3, 4, 5, 6000, time.FixedZone("", 3600))
	gone := strings.Repeat("ab", 32)
	saved := r.save(providers.SaveRequest{Time: at, Volume: "data", Tags: []string{"path=/a b"}, Parent: gone})
	succeed(r.T, repository.Tag(ctx, saved.ID, []string{"good"}))
	r.fails(repository.Tag(ctx, saved.ID, []string{"good"}), providers.NotFound, "no such backup")
	first := r.wantSnapshots(2)[0]
	if !first.Time.Equal(at) || first.SizeBytes != 5 || !slices.Equal(first.Tags, []string{"path=/a b", "good"}) {
		r.Errorf("listed %+v", first)
	}
	second := r.save(providers.SaveRequest{Time: at, Volume: "data", Parent: first.ID})
	if second.SizeBytes != 5 {
		r.Errorf("without a change: %+v", second)
	}
	succeed(r.T, repository.Forget(ctx, []string{first.ID, gone, second.ID}))
	succeed(r.T, r.p.Repository(r.settings, fence(2), testHost).Maintain(ctx))
	r.fails(repository.Forget(ctx, []string{state}), providers.StaleEpoch)
	if got := r.read(r.wantSnapshots(1)[0].ID); got != "state" {
		r.Errorf("read %q", got)
	}
	r.p.KeepLog(ctx, testHost, "j-1", "saved\n")
	log := orPanic(r.p.ReadCommandLog(ctx, providers.Command{Host: testHost, Job: "j-1"}, -1))
	if got := orPanic(io.ReadAll(log)); string(got) != "saved\n" {
		r.Errorf("log %q", got)
	}
}

func namesWrongSettings(r *backupRig) {
	good := r.settings
	try := func(field *string, value string, class providers.Class, words string) {
		r.Helper()
		before := *field
		*field = value
		r.fails(r.listError(), class, words)
		*field = before
	}
	r.settings.OutageTimeout = time.Hour
	r.settings.Options = []string{"s3.bucket-lookup=path"}
	try(&r.settings.Options[0], "s3.bucket-lookup=xyzzy", providers.Failed, "bucket-lookup")
	try(&r.settings.Password, "xyzzy-xyzzy", providers.Failed, "wrong password")
	try(&r.settings.Credentials[0], "AWS_ACCESS_KEY_ID=xyzzy", providers.Failed, "refuses the credentials")
	try(&r.settings.Credentials[1], "AWS_SECRET_ACCESS_KEY=xyzzy", providers.Failed, "refuses the credentials")
	try(&r.settings.Location, good.Location+"2", providers.NotFound, "bucket does not exist")
	try(&r.settings.Location, good.Location+"_!", providers.Failed, "name is invalid")
	try(&r.settings.Image, "missing", providers.InvalidConfiguration, "restic-image")
	try(&r.settings.Image, testImage, providers.InvalidConfiguration, "restic-image")
	r.fails(r.repository().Create(r.Context()), providers.Failed, "already")
}

func refusesBadSources(r *backupRig) {
	m := r.idleMachine("data:/data")
	var log bytes.Buffer
	failing := dumpOf(m, "seq 100000; echo error: $PASSWORD is wrong >&2; exit 3")
	failing.Log = &log
	r.fails(r.saveError(failing), providers.Failed, "code 3", "*** is wrong")
	if !strings.Contains(log.String(), "error: *** is wrong\n") {
		r.Errorf("log %q", &log)
	}
	r.fails(r.saveError(dumpOf(m, "true")), providers.Failed, "printed nothing")
	r.fails(r.saveError(dumpOf(m, "seq 100000; kill -9 $$")), providers.Failed, "code 137")
	r.fails(r.saveError(dumpOf(m, "seq 100000; kill -9 $PPID")), providers.Failed, "broke off")
	r.fails(r.saveError(dumpOf(launch(r.T, r.p, specOf(testInstance)), "true")), providers.Failed, `"sh"`)
	broken := errors.New("broken")
	if err := r.saveError(streamOf(io.MultiReader(io.LimitReader(rand.Reader, 1<<20), iotest.ErrReader(broken)))); !errors.Is(err, broken) {
		r.Errorf("error %v", err)
	}
	r.fails(r.saveError(providers.SaveRequest{Volume: "data", Cold: true}), providers.Conflict, "writes volume")
	r.fails(r.saveError(providers.SaveRequest{Volume: "none"}), providers.NotFound, "no volume")
	r.wantSnapshots(0)
}

func losesNoOutput(r *backupRig) {
	const size = 400_000
	output := &countingWriter{Writer: io.Discard, progressed: func(n int) { time.Sleep(time.Duration(n) * 15 * time.Microsecond) }}
	id := r.save(dumpOf(r.idleMachine(), "head -c 400000 /dev/urandom")).ID
	succeed(r.T, r.repository().Read(r.Context(), id, output))
	if output.bytes != size {
		r.Errorf("read %d bytes", output.bytes)
	}
}

func cancelsDump(r *backupRig) {
	const debian = "debian-shells"
	succeed(r.T, dockertest.ImportRestic(r.Context(), r.d.Client, debian, "/bin/sh", "/bin/bash"))
	for _, image := range []string{resticttest.Image, debian} {
		spec := r.script("exec sleep 1000")
		spec.Image = image
		m := launch(r.T, r.p, spec)
		ctx, cancel := context.WithCancel(r.Context())
		ended := r.startHangingDump(ctx, r.repository(), m)
		inspected := orPanic(r.d.Client.ContainerInspect(ctx, r.containers(resticPrefix)[0], client.ContainerInspectOptions{}))
		r.wantNoCredential(string(inspected.Raw))
		if machines := orPanic(r.p.List(ctx, testHost, "test")).Machines; len(machines) != 1 {
			r.Errorf("machines %+v", machines)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			r.Errorf("error %v", err)
		}
		r.awaitOnlyMainProcess(m)
		if left := append(r.objects("locks/*"), r.objects("snapshots/*")...); len(left) > 0 {
			r.Errorf("the bucket has %q", left)
		}
		r.remove(m)
	}
}

func removesOwnLocks(r *backupRig) {
	id := r.saveText("state")
	ended := r.startHangingDump(r.Context(), r.repository(), r.idleMachine())
	r.shell(r.containers(resticPrefix)[0], "kill -9 $(cat /dev/shm/pid)")
	r.fails(<-ended, providers.Failed, "restic was killed")
	succeed(r.T, r.repository().Tag(r.Context(), id, []string{"good"}))

	r.save(streamOf(io.LimitReader(rand.Reader, 1<<20)))
	pruned := make(chan error)
	go func() {
		pruned <- r.repository().inContainer(r.Context(), r.repository().pruneLockName(), nil, func(ctx context.Context, c *resticContainer) error {
			_, err := c.run(ctx, resticRun{args: []string{"check", "--read-data", "--limit-download", "20"}})
			return err
		})
	}()
	r.await("the lock is written", func() bool { return len(r.objects("locks/*")) > 0 })
	succeed(r.T, r.repository().CheckWritable(r.Context()))
	r.wantSnapshots(2)
	r.shell(r.containers(resticPrefix)[0], "kill -9 $(cat /dev/shm/pid)")
	r.fails(<-pruned, providers.Failed, "restic was killed")
	start := time.Now()
	id = r.saveText("after the wait")
	if waited := time.Since(start); waited < pruneAfterlife || r.read(id) != "after the wait" {
		r.Errorf("saved %q after %s", r.read(id), waited)
	}
}

func sparesOtherLocks(r *backupRig) {
	id := r.saveText("state")
	input, open := io.Pipe()
	saved := make(chan error)
	go func() {
		_, err := r.p.Repository(r.settings, providers.Fence{Cluster: "other"}, testHost).Save(r.Context(), streamOf(input))
		saved <- err
	}()
	io.WriteString(open, "rows")
	hold := time.AfterFunc(15*time.Second, func() { open.Close() })
	succeed(r.T, r.repository().Forget(r.Context(), []string{id}))
	if hold.Stop() {
		r.Fatal("the lock did not hold")
	}
	succeed(r.T, <-saved)
}

func (r *backupRig) failsInTime(call func() error, class providers.Class, words string) {
	r.Helper()
	start := time.Now()
	r.fails(call(), class, words)
	if took := time.Since(start); took > 30*time.Second {
		r.Errorf("it took %s", took)
	}
}

// saveUntil saves an endless stream, and returns when restic's buffers have filled after the fault.
func (r *backupRig) saveUntil(fault func()) (wait func() error) {
	packs := len(r.objects("data/*/*"))
	ended := make(chan error, 1)
	var lastRead atomic.Pointer[time.Time]
	reads := &countingWriter{Writer: io.Discard, progressed: func(int) { lastRead.Store(new(time.Now())) }}
	go func() { ended <- r.saveError(streamOf(io.TeeReader(rand.Reader, reads))) }()
	r.await("the upload starts", func() bool { return len(r.objects("data/*/*")) > packs })
	fault()
	r.await("restic stops reading", func() bool { return time.Since(*lastRead.Load()) > 3*time.Second })
	return func() error { return <-ended }
}

func endsOnOutage(r *backupRig) {
	r.failsInTime(r.saveUntil(func() { r.s3.Freeze(true) }), providers.Failed, unreachable)
	r.failsInTime(r.listError, providers.Failed, unreachable)
	r.s3.Kill()
	r.failsInTime(r.listError, providers.Failed, "connection refused")
	succeed(r.T, r.s3.Start())
	r.failsInTime(r.saveUntil(r.s3.Kill), providers.Failed, unreachable)
	succeed(r.T, r.s3.Start())
	succeed(r.T, r.repository().Maintain(r.Context()))
}

func outlastsSlowness(r *backupRig) {
	if id := r.save(dumpOf(r.idleMachine(), "echo a; sleep 30; echo b")).ID; r.read(id) != "a\nb\n" {
		r.Errorf("saved %q", r.read(id))
	}
	succeed(r.T, r.s3.Freeze(true))
	saved := make(chan error)
	go func() { saved <- r.saveError(streamOf(io.LimitReader(rand.Reader, 1<<20))) }()
	for range 3 {
		r.s3.Freeze(true)
		time.Sleep(12 * time.Second)
		r.s3.Freeze(false)
		time.Sleep(100 * time.Millisecond)
	}
	succeed(r.T, <-saved)
}

func endsOnFrozenHost(r *backupRig) {
	m := r.idleMachine()
	ended := r.startHangingDump(r.Context(), r.repository(), m)
	succeed(r.T, r.d.Freeze(true))
	defer r.d.Freeze(false)
	r.failsInTime(func() error { return <-ended }, providers.UnknownOutcome, "host h1 has not responded")
	if locks := r.objects("locks/*"); len(locks) > 0 {
		r.Errorf("restic has not ended by itself: %q", locks)
	}
	succeed(r.T, r.d.Freeze(false))
	r.awaitOnlyMainProcess(m)
	r.wantSnapshots(0)
}

func namesFullBucket(r *backupRig) {
	id := r.saveText("state")
	succeed(r.T, r.s3.Fill(1<<20))
	r.failsInTime(func() error { return r.saveError(streamOf(rand.Reader)) }, providers.Failed, "full")
	succeed(r.T, r.s3.Fill(0))
	r.failsInTime(func() error { return r.repository().CheckWritable(r.Context()) }, providers.Failed, "full")
	r.read(id)
	succeed(r.T, r.s3.Free())
	succeed(r.T, r.repository().Maintain(r.Context()))
}

func (r *backupRig) damage(pattern string) {
	for _, name := range r.objects(pattern) {
		content := orPanic(os.ReadFile(name))
		content[20]++
		succeed(r.T, os.WriteFile(name, content, 0o600))
	}
}

func namesDamage(r *backupRig) {
	id := r.saveText("state")
	read := func() error { return r.repository().Read(r.Context(), id, io.Discard) }
	r.damage("data/*/*")
	r.failsInTime(read, providers.Failed, "damaged")
	r.fails(r.repository().Maintain(r.Context()), providers.Failed, "damaged")
	for _, name := range r.objects("data/*/*") {
		succeed(r.T, os.Truncate(name, 10))
	}
	r.failsInTime(read, providers.Failed, "damaged")
	succeed(r.T, os.RemoveAll(r.s3.Path("data")))
	r.failsInTime(read, providers.Failed, "damaged")
	r.damage("snapshots/*")
	r.saveText("later")
	if listed := orPanic(r.reader().List(r.Context())); len(listed) != 1 {
		r.Errorf("listed %+v", listed)
	}
}

func reachesOtherBackends(r *backupRig) {
	contracttest.NeedProgram(r.T, "ssh", "openssh-client")
	r.settings.Image = "restic-with-ssh"
	succeed(r.T, dockertest.ImportRestic(r.Context(), r.d.Client, r.settings.Image, "/usr/bin/ssh"))
	serve := func(protocol, port string, flags ...string) {
		server := r.onHost(append([]string{"rclone", "serve", protocol, r.TempDir(), "--config", "", "--addr", "127.0.0.1:" + port}, flags...)...)
		succeed(r.T, server.Start())
		r.Cleanup(func() { server.Wait() })
		r.await("it listens", func() bool {
			return bytes.Contains(orPanic(r.onHost("busybox", "netstat", "-tln").Output()), []byte(":"+port+" "))
		})
		r.fails(r.listError(), providers.NotFound)
		succeed(r.T, r.repository().Create(r.Context()))
		id := r.saveText("state")
		if got := r.read(id); got != "state" {
			r.Errorf("%s: read %q", protocol, got)
		}
		succeed(r.T, r.repository().Forget(r.Context(), []string{id, strings.Repeat("ab", 32)}))
	}
	r.settings.Location = "rest:http://127.0.0.1:8000/"
	r.settings.Credentials = []string{"RESTIC_REST_USERNAME=shop", "RESTIC_REST_PASSWORD=" + resticttest.SecretKey}
	serve("restic", "8000", "--user", "shop", "--pass", resticttest.SecretKey)
	r.settings.Credentials[0] += "2"
	r.fails(r.listError(), providers.Failed, "refuses the credentials")

	key := r.TempDir() + "/key"
	succeed(r.T, exec.Command("ssh-keygen", "-q", "-N", "", "-t", "ed25519", "-f", key).Run())
	encode := base64.StdEncoding.EncodeToString
	r.settings.Location = "sftp://shop@127.0.0.1:2022//backups"
	r.settings.Credentials = []string{
		"SSH_PRIVATE_KEY=" + encode(orPanic(os.ReadFile(key))),
		"SSH_KNOWN_HOSTS=" + encode(append([]byte("[127.0.0.1]:2022 "), orPanic(os.ReadFile(key+".pub"))...)),
	}
	serve("sftp", "2022", "--key", key, "--authorized-keys", key+".pub")
	r.settings.Credentials = r.settings.Credentials[:1]
	r.fails(r.listError(), providers.Failed, "SSH_KNOWN_HOSTS")
}
