package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// managedPaths are the provider's, or those that the engine mounts over at the start.
var managedPaths = []string{ownPath, "/dev", "/proc", "/sys", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"}

// checkFilePaths refuses files that would be hidden, or would outlive the container on a volume. resolve follows links.
func checkFilePaths(spec providers.MachineSpec, resolve func(directory string) string) error {
	x, _ := extrasOf(spec) // was validated
	for _, f := range spec.Files {
		at := path.Join(resolve(path.Dir(f.Path)), path.Base(f.Path))
		for _, managed := range managedPaths {
			if autoscaling.PathsOverlap(at, managed) {
				return invalid("files: %s cannot be written: the provider or the engine manages %s", f.Path, managed)
			}
		}
		for _, volume := range x.Volumes {
			if m, _ := mountOf(volume); autoscaling.PathsOverlap(at, resolve(m.Target)) {
				return invalid("files: %s is on volume %s: choose a path outside %s", f.Path, m.Source, m.Target)
			}
		}
	}
	return nil
}

// giveSpecFiles writes the files of the configuration. The archive has no directories: the engine creates missing
// ones, and leaves the others as they are.
func (e *engine) giveSpecFiles(ctx context.Context, c *container.InspectResponse, spec providers.MachineSpec) error {
	if len(spec.Files) == 0 {
		return nil
	}
	root := &rootFS{engine: e, container: c.ID, stats: map[string]container.PathStat{}}
	misplaced := checkFilePaths(spec, func(directory string) string { return root.resolve(ctx, directory) })
	uid, gid, unknown := ownerOf(c.Config.User, func(name string) string { return root.read(ctx, name) })
	var files []file
	for _, f := range spec.Files {
		at := root.locate(ctx, f.Path)
		if root.stat(ctx, at).Mode.IsDir() {
			return invalid("files: %s is a directory in image %s: add the file's name", f.Path, spec.Image)
		}
		header := tar.Header{Name: at[1:], Mode: f.Permissions(), Uid: uid, Gid: gid}
		header.ModTime = time.Now().Truncate(time.Second) // tar would round it into the future
		files = append(files, file{header, cmp.Or(spec.Secrets[f.Path].Value, f.Content)})
	}
	if err := cmp.Or(root.err, misplaced, unknown); err != nil {
		return err
	}
	return e.copyFiles(ctx, c, spec.Instance, files...)
}

// rootFS reads the file system of a container. What is missing reads as zero. err is the first other failure.
type rootFS struct {
	engine    *engine
	container string
	stats     map[string]container.PathStat
	err       error
}

func (r *rootFS) note(err error, name string) {
	if err != nil && !errdefs.IsNotFound(err) && r.err == nil {
		r.err = r.engine.failed(err, "read %s in the container", name)
	}
}

func (r *rootFS) stat(ctx context.Context, name string) container.PathStat {
	if _, known := r.stats[name]; !known && r.err == nil {
		found, err := r.engine.client().ContainerStatPath(ctx, r.container, client.ContainerStatPathOptions{Path: name})
		r.note(err, name)
		r.stats[name] = found.Stat
	}
	return r.stats[name]
}

// resolve returns the path of a directory without links.
func (r *rootFS) resolve(ctx context.Context, directory string) string {
	at := "/"
	for name := range strings.FieldsFuncSeq(directory, func(c rune) bool { return c == '/' }) {
		at = path.Join(at, name)
		found := r.stat(ctx, at)
		if found.Name != "" && found.Mode.IsRegular() {
			r.err = cmp.Or(r.err, invalid("files: %s is a file in the image, not a directory", at))
		}
		at = cmp.Or(found.LinkTarget, at)
	}
	return at
}

// locate returns the path of a file without links in its directory. Docker 29.7.0 refuses to follow absolute ones.
func (r *rootFS) locate(ctx context.Context, name string) string {
	return path.Join("/", r.resolve(ctx, path.Dir(name)), path.Base(name))
}

// read returns the first MiB of a file.
func (r *rootFS) read(ctx context.Context, name string) string {
	name = r.locate(ctx, name)
	options := client.CopyFromContainerOptions{SourcePath: cmp.Or(r.stat(ctx, name).LinkTarget, name)}
	found, err := r.engine.client().CopyFromContainer(ctx, r.container, options)
	if r.note(err, name); err != nil {
		return ""
	}
	defer func() { _ = found.Content.Close() }()
	archive := tar.NewReader(found.Content)
	_, err = archive.Next()
	content, cut := io.ReadAll(io.LimitReader(archive, 1<<20))
	r.note(cmp.Or(err, cut), name)
	return string(content)
}

// ownerOf returns the ids of USER[:GROUP], each a name or a number. The engine's own option looks them up on its host.
func ownerOf(owner string, read func(name string) string) (uid, gid int, _ error) {
	user, group, _ := strings.Cut(owner, ":")
	find := func(database, key string) (id, primaryGroup string) {
		for line := range strings.Lines(read(database)) {
			fields := strings.Split(strings.TrimSpace(line), ":") // name, password, id, and in passwd the group
			if len(fields) >= 4 && slices.Contains([]string{fields[0], fields[2]}, key) {
				return fields[2], fields[3]
			}
		}
		return key, "0"
	}
	userID, groupID := find("/etc/passwd", cmp.Or(user, "0"))
	if group != "" {
		groupID, _ = find("/etc/group", group)
	}
	uid, noUser := strconv.Atoi(userID)
	gid, noGroup := strconv.Atoi(groupID)
	if noUser != nil || noGroup != nil {
		return 0, 0, invalid("files: their owner %q is not in /etc/passwd and /etc/group of the image", owner)
	}
	return uid, gid, nil
}
