package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const (
	resticPrefix = copierPrefix + "restic-"
	// silenceTimeout is how long a host or a repository may not respond. With the cleanup, a call ends within 30 s.
	silenceTimeout = 22 * time.Second
	// resticGrace is how long leaseScript lets restic remove its lock.
	resticGrace = 2 * time.Second
)

// leaseScript is process 1, so restic ends with it. It answers each heartbeat with the bytes that restic has read and
// written.
const leaseScript = `while read -r -t "$1" line; do
	read -r pid </dev/shm/pid
	{ read -r name input; read -r name output; } <"/proc/${pid:-0}/io"
	echo "${input:-0} ${output:-0}"
done
read -r pid </dev/shm/pid && kill "$pid"
for round in 1 2 3 4 5 6 7 8 9 10; do
	[ -e "/proc/${pid:-0}" ] && sleep 0.2
done`

// resticContainer is a container in which one call runs restic. Only its execs have the credentials.
type resticContainer struct {
	*repository
	engine   *engine
	name     string
	hasCache bool
	activity atomic.Int64 // grows while restic moves data or the repository responds
}

// inContainer calls work with a new container. The hostname is that of restic's locks. The context of work also ends
// when the container or its host is lost.
func (r *repository) inContainer(
	ctx context.Context, hostname string, mounts []mount.Mount, work func(context.Context, *resticContainer) error,
) error {
	return r.provider.change(r.host, func(e *engine) error {
		if err := e.provideResticImage(ctx, r.settings.Image); err != nil {
			return err
		}
		c := &resticContainer{repository: r, engine: e, name: resticPrefix + rand.Text()}
		defer e.closeCopier(ctx, c.name)
		conn, err := c.start(ctx, hostname, mounts)
		if err != nil {
			return err
		}
		return c.holdLease(ctx, conn, work)
	})
}

func (e *engine) provideResticImage(ctx context.Context, image string) error {
	asking, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	found, err := e.findImage(asking, image)
	if found != nil || err != nil {
		return err
	}
	if e.pull == pullNever {
		return invalid("host %s: `backup.restic-image` %s does not exist, and the provider pulls none", e.host, image)
	}
	if err := e.pullVersion(ctx, providers.MachineSpec{Image: image}, prepareStall); err != nil {
		return providers.Errorf(providers.ClassOf(err), "backups need `backup.restic-image`: %w", err)
	}
	return nil
}

// start returns the connection to leaseScript.
func (c *resticContainer) start(
	ctx context.Context, hostname string, mounts []mount.Mount,
) (conn client.HijackedResponse, _ error) {
	e := c.engine
	ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	if _, err := e.measure(ctx); err != nil {
		return conn, err
	}
	_, err := e.client().ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: c.name,
		Config: &container.Config{
			Image: c.settings.Image, Entrypoint: []string{"sh", "-c", leaseScript, "sh", leaseSeconds}, User: "0:0",
			Hostname: hostname, Labels: map[string]string{labelCluster: c.fence.Cluster, labelGroup: ""},
			OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, StopSignal: "SIGKILL",
			Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
		},
		HostConfig: &container.HostConfig{
			NetworkMode: "host", LogConfig: container.LogConfig{Type: "none"}, Mounts: mounts, Init: new(false),
			OomScoreAdj: replaceableOOMScore,                  // a backup must not cost the database that it saves
			AutoRemove:  len(mounts) == 0 || !e.podman.Load(), // see wouldLoseKept
		},
	})
	if err == nil {
		conn, err = attachWithin(ctx, func() (client.HijackedResponse, error) {
			options := client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true}
			attached, err := e.client().ContainerAttach(ctx, c.name, options)
			return attached.HijackedResponse, err
		})
	}
	if err != nil {
		return conn, e.failed(err, "create restic's container")
	}
	if _, err := e.client().ContainerStart(ctx, c.name, client.ContainerStartOptions{}); err != nil {
		conn.Close()
		return conn, e.startFailed(err, "`backup.restic-image` "+c.settings.Image)
	}
	return conn, nil
}

// startFailed returns the error of the start of a temporary container.
func (e *engine) startFailed(err error, what string) error {
	if errdefs.IsInternal(err) {
		return providers.Errorf(providers.Failed, "host %s: start %s: %w", e.host, what, err)
	}
	return e.failed(err, "start %s", what)
}

// holdLease keeps the container alive during work.
func (c *resticContainer) holdLease(
	ctx context.Context, conn client.HijackedResponse, work func(context.Context, *resticContainer) error,
) error {
	var running sync.WaitGroup
	defer running.Wait()
	defer conn.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceTimeout, func() {
		cancel(providers.Errorf(providers.UnknownOutcome, "host %s has not responded for %s", c.host, silenceTimeout))
	})
	defer silence.Stop()
	exited := make(chan struct{})
	running.Go(func() {
		sendHeartbeats(ctx, conn.Conn)
		_ = conn.CloseWrite() // otherwise the lease expires
	})
	running.Go(func() {
		defer close(exited)
		c.readAnswers(conn.Reader, silence)
		cancel(providers.Errorf(providers.UnknownOutcome,
			"host %s: restic's container has stopped, or the connection to it was lost", c.host))
	})
	err := work(ctx, c)
	if err == nil {
		return nil
	}
	cancel(err)
	select {
	case <-exited:
	case <-time.After(resticGrace):
	}
	return context.Cause(ctx)
}

// readAnswers returns when the output of leaseScript ends.
func (c *resticContainer) readAnswers(from io.Reader, silence *time.Timer) {
	// An idle restic reads less than a response has, and writes only its status.
	const idleRead, idleWritten = 100, 16 << 10
	var lastRead, lastWritten int64
	answers := &lineWriter{each: func(answer string) {
		silence.Reset(silenceTimeout)
		var read, written int64
		_, _ = fmt.Sscan(answer, &read, &written) // the script prints numbers
		if read-lastRead > idleRead || written-lastWritten > idleWritten {
			c.activity.Add(1)
		}
		lastRead = read
		lastWritten = written
	}}
	_, _ = io.Copy(answers, &frames{ReadCloser: io.NopCloser(from)})
}
