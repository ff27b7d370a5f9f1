package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// A loader is a container of a volume's writer, without a network, that reads a dump into the volume.
const (
	loaderPrefix = copierPrefix + "load-"
	// loaderTimeout bounds its start, with its init scripts, and its stop, with a checkpoint.
	loaderTimeout = 5 * time.Minute
	// loadStall is how long it may read nothing, as while it builds the indexes at the end of a dump.
	loadStall           = 6 * time.Hour
	listenCheckInterval = 300 * time.Millisecond
)

// socketsScript prints the local address and the state of each TCP socket.
const socketsScript = `for file in /proc/net/tcp*; do
	while read -r number address peer state rest; do echo "$address $state"; done <"$file"
done`

// publicListener matches a socket that listens on all addresses. Some entry points run a temporary server on loopback.
var publicListener = regexp.MustCompile(`^0+:[0-9A-F]{4} 0A$`)

// cleanExits are the codes of a program that has stopped by itself, by SIGINT or by SIGTERM.
var cleanExits = []int{0, 130, 143}

type loader struct {
	engine *engine
	name   string
	volume providers.RestoredVolume
	// isTrial puts an unnamed volume in the place of the real one.
	isTrial bool
}

func (r *volumeRestore) load(ctx context.Context, c *resticContainer, v *restoring) error {
	e := r.target
	l := loader{engine: e, name: loaderPrefix + rand.Text(), volume: v.RestoredVolume}
	defer e.closeCopier(ctx, l.name)
	if err := l.create(ctx, r.fence); err != nil {
		return err
	}
	if err := e.checkStillLast(ctx, v.last); err != nil { // see fill
		return err
	}
	return l.run(ctx, c, r.Progress)
}

// run starts the server, loads the dump, and stops the server.
func (l loader) run(ctx context.Context, c *resticContainer, progress func(bytes int)) error {
	e := l.engine
	if _, err := e.client().ContainerStart(ctx, l.name, client.ContainerStartOptions{}); err != nil {
		return e.startFailed(err, "the server that loads volume "+l.volume.Name)
	}
	if l.isTrial {
		defer e.guardTrial(ctx, l.name, l.volume.Path)()
	}
	err := l.awaitListener(ctx)
	if err == nil {
		err = l.feed(ctx, c, progress)
	}
	if exit := l.checkRuns(ctx); exit != nil { // it says more than a command that ended with it
		return exit
	}
	if err != nil {
		return err
	}
	return l.stop(ctx)
}

func (l loader) create(ctx context.Context, fence providers.Fence) error {
	e := l.engine
	spec := *l.volume.Writer
	chosen, err := e.chooseImage(ctx, spec)
	if err != nil {
		return err
	}
	options := createOptions(fence, spec, "")
	options.Name = l.name
	config := options.Config
	config.Image = chosen.name
	config.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	config.Labels = map[string]string{
		labelCluster: fence.Cluster, labelGroup: "",
		labelSecrets: config.Labels[labelSecrets], labelSecretFiles: config.Labels[labelSecretFiles],
	}
	options.HostConfig.NetworkMode = "none"
	mounts, err := l.mounts(ctx)
	if err != nil {
		return err
	}
	options.HostConfig.Mounts = mounts
	if l.isTrial {
		options.HostConfig.Mounts = withScratchFor(l.volume.Name, mounts)
		options.HostConfig.CPUShares = trialCPUShares
		options.HostConfig.OomScoreAdj = trialOOMScore
	}
	if err := e.correctDefaults(ctx, options.HostConfig); err != nil {
		return err
	}
	if _, err := e.client().ContainerCreate(ctx, options); err != nil {
		return e.startFailed(err, "the server that loads volume "+l.volume.Name)
	}
	created, err := l.inspect(ctx)
	if err != nil {
		return err
	}
	if err := l.checkLoadPath(created, mounts); err != nil {
		return err
	}
	return e.giveFiles(ctx, created, spec)
}

// withScratchFor returns the mounts with an unnamed volume at each path of the named one.
func withScratchFor(name string, mounts []mount.Mount) (replaced []mount.Mount) {
	for _, m := range mounts {
		if m.Source == name {
			m = mount.Mount{Type: mount.TypeVolume, Target: m.Target}
		}
		replaced = append(replaced, m)
	}
	return replaced
}

// checkLoadPath refuses a loader whose data would be removed with it. The mounts are those of a real restore, without
// the image's.
func (l loader) checkLoadPath(c *container.InspectResponse, mounts []mount.Mount) error {
	v := l.volume
	if v.LoadPath == "" {
		return nil
	}
	for _, m := range volumeMounts(c.Mounts) {
		if mountAt(mounts, m.Target) == nil {
			mounts = append(mounts, m)
		}
	}
	if holder, _ := placeOf(path.Join(v.LoadPath, "file"), mounts); holder != v.Name {
		return providers.NotRestorable{Err: invalid("the dump is loaded into %s, which with image %s is not on volume %s at %s: "+
			"mount the volume at %[1]s", v.LoadPath, v.Writer.Image, v.Name, v.Path)}
	}
	return nil
}

// mounts returns the volume, and those that the writer only reads. Its other paths get volumes that go with the loader.
func (l loader) mounts(ctx context.Context) ([]mount.Mount, error) {
	mounts := []mount.Mount{{Type: mount.TypeVolume, Source: l.volume.Name, Target: l.volume.Path}}
	for _, m := range namedMounts(*l.volume.Writer) {
		if mountAt(mounts, path.Clean(m.Target)) != nil {
			continue
		}
		exists, err := l.engine.hasVolume(ctx, m.Source)
		if err != nil {
			return nil, err
		}
		switch {
		case m.Source == l.volume.Name:
		case m.ReadOnly && exists:
			m.VolumeOptions = &mount.VolumeOptions{NoCopy: true}
		default:
			m = mount.Mount{Type: mount.TypeVolume, Target: m.Target}
		}
		mounts = append(mounts, m)
	}
	return mounts, nil
}

func (l loader) inspect(ctx context.Context) (*container.InspectResponse, error) {
	c, err := l.engine.inspect(ctx, l.name)
	if c == nil && err == nil {
		err = providers.Errorf(providers.Unavailable, "host %s: container %s was removed", l.engine.host, l.name)
	}
	return c, err
}

func (l loader) failed(format string, args ...any) error {
	prefix := []any{l.engine.host, l.volume.Name}
	return providers.Errorf(providers.Failed, "host %s: load the dump of volume %s: "+format, append(prefix, args...)...)
}

// exited is failed for a process that has exited. Unless a signal has ended it, another load would fail in the same way.
func (l loader) exited(code int, format string, args ...any) error {
	err := l.failed(format, args...)
	if code == exitKilled || slices.Contains(cleanExits, code) {
		return err
	}
	return providers.NotRestorable{Err: err}
}

func (l loader) checkRuns(ctx context.Context) error {
	c, err := l.inspect(ctx)
	switch {
	case err != nil:
		return err
	case c.State.Running:
		return nil
	case c.State.OOMKilled:
		return l.failed("the server ran out of memory")
	}
	return l.exited(c.State.ExitCode, "the server exited with code %d%s", c.State.ExitCode, l.engine.lastWords(ctx, c))
}

// awaitListener pauses after each check: a server opens its port shortly before it serves, and the engine reports an
// exit shortly after commands start to fail.
func (l loader) awaitListener(ctx context.Context) error {
	for start := time.Now(); time.Since(start) < loaderTimeout; {
		listens := false
		sockets := &lineWriter{each: func(socket string) { listens = listens || publicListener.MatchString(socket) }}
		_, failure := l.engine.runPiped(ctx, pipedCommand{
			container: l.name, args: []string{"sh", "-c", socketsScript}, stdout: sockets, stderr: io.Discard,
		})
		if err := providers.Pause(ctx, listenCheckInterval); err != nil {
			return err
		}
		if listens || failure != nil {
			return failure
		}
	}
	c, err := l.inspect(ctx)
	if err != nil {
		return err
	}
	words := l.engine.lastWords(ctx, c)
	return providers.NotRestorable{Err: l.failed("the server accepts no TCP connections after %s%s", loaderTimeout, words)}
}

// feed pipes the dump into the command that loads it.
func (l loader) feed(ctx context.Context, from *resticContainer, progress func(bytes int)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(loadStall, func() { cancel(l.failed("the command has read nothing for %s", loadStall)) })
	defer stall.Stop()
	progressed := func(bytes int) {
		stall.Reset(loadStall)
		progress(bytes)
	}
	isSent := false
	var stderr recording
	skipped := skippedErrors{mask: providers.MaskOf(l.volume.Writer.Secrets)}
	lines := &lineWriter{each: skipped.add}
	code, err := l.engine.runPiped(ctx, pipedCommand{
		container: l.name, args: l.volume.Load, stdout: io.Discard, stderr: io.MultiWriter(&stderr, lines),
		input: func(ctx context.Context, to io.Writer) error {
			err := from.readDump(ctx, l.volume.Snapshot, &countingWriter{Writer: to, progressed: progressed})
			isSent = err == nil
			return err
		},
	})
	words := lastOutput(skipped.mask.Apply(stderr.end.all()))
	switch {
	case err != nil:
		return err
	case code != 0:
		return l.exited(int(code), "the command exited with code %d%s", code, words)
	case !isSent:
		return providers.NotRestorable{Err: l.failed("the command exited before the end of its input%s", words)}
	}
	lines.flush()
	if skipped.diskFault != "" && l.volume.Skipped != nil {
		return l.failed("the disk has not taken all data: %.300s", skipped.diskFault)
	}
	skipped.report(l.volume.Skipped)
	return nil
}

// skippedErrors keeps the first lines of a load's error output, since later errors often follow from those.
type skippedErrors struct {
	mask  *providers.Mask
	lines []string
	count int
	// diskFault is the first error that is the host's, so that another load could bring back more.
	diskFault string
}

func (s *skippedErrors) add(line string) {
	s.count++
	if s.diskFault == "" && diskFault.MatchString(line) {
		s.diskFault = strings.ToValidUTF8(s.mask.Apply(line), "?")
	}
	s.lines = remember(s.lines, s.mask.Apply(line))
}

func (s *skippedErrors) report(to func(line string)) {
	if to == nil {
		return
	}
	for _, line := range s.lines {
		to(strings.ToValidUTF8(line, "?"))
	}
	if more := s.count - len(s.lines); more > 0 {
		to(fmt.Sprintf("and %d more errors", more))
	}
}

func (l loader) stop(ctx context.Context) error {
	if err := l.engine.halt(ctx, l.name, max(loaderTimeout, l.volume.Writer.StopTimeout)); err != nil {
		return err
	}
	c, err := l.inspect(ctx)
	if err != nil || slices.Contains(cleanExits, c.State.ExitCode) {
		return err
	}
	return l.exited(c.State.ExitCode, "the server did not stop cleanly: exit code %d%s", c.State.ExitCode, l.engine.lastWords(ctx, c))
}
