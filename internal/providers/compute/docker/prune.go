package docker

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"
)

// An image that the provider has brought to an added host has an empty volume, and a second one while it is unused.
const (
	labelImage      = "as.image"      // its id
	labelRepository = "as.repository" // from which it was pulled
	labelUnused     = "as.unused"     // since when, by the leader's clock
	unusedImageLife = 24 * time.Hour
)

// recordPull is called before a pull, and its result after it. That records the image, unless the host had it before.
// After an error there is no record, so the image stays.
func (e *engine) recordPull(ctx context.Context, name string) func() {
	before, unknown := e.client().ImageList(ctx, client.ImageListOptions{All: true})
	return func() {
		found, err := e.client().ImageInspect(ctx, name)
		isNew := unknown == nil && !slices.ContainsFunc(before.Items, func(s image.Summary) bool { return s.ID == found.ID })
		if err == nil && isNew && len(found.RepoDigests) > 0 {
			repository, _, _ := strings.Cut(found.RepoDigests[0], "@")
			labels := map[string]string{labelImage: found.ID, labelRepository: repository}
			_ = e.createVolume(ctx, "as-image-"+strings.TrimPrefix(found.ID, "sha256:"), labels)
		}
	}
}

// PruneImages implements providers.HostKeeper.
func (p *Provider) PruneImages(ctx context.Context, host string, needed []string, now time.Time) error {
	e := p.engine(host)
	if e == nil || !e.added {
		return nil
	}
	used := map[string]bool{}
	for _, name := range needed {
		found, err := e.client().ImageInspect(ctx, name)
		if err != nil && !errdefs.IsNotFound(err) {
			return e.failed(err, "look for image %s", name)
		}
		used[found.ID] = true
		if _, digest, ok := strings.Cut(name, "@"); ok {
			used[digest] = true // its id in containerd's store; see nameOfPinned
		}
	}
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return e.failed(err, "list containers")
	}
	for _, c := range containers.Items {
		used[c.ImageID] = true
	}
	filters := client.Filters{}.Add("label", labelImage)
	records, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	for _, record := range records.Items {
		err = errors.Join(err, e.pruneImage(ctx, record, used[record.Labels[labelImage]], now))
	}
	return err
}

func (e *engine) pruneImage(ctx context.Context, record volume.Volume, used bool, now time.Time) error {
	mark := record.Name + "-unused"
	forget := func(name string) error {
		_, err := e.client().VolumeRemove(ctx, name, client.VolumeRemoveOptions{Force: true}) // it need not exist
		return err
	}
	own := record.Labels[labelRepository]
	isOthers := func(tag string) bool { return !strings.HasPrefix(tag, own+":") && !strings.HasPrefix(tag, own+"@") }
	found, err := e.client().ImageInspect(ctx, record.Labels[labelImage])
	switch {
	case errdefs.IsNotFound(err):
		return errors.Join(e.forgetTags(ctx, record.Labels[labelImage]), forget(mark), forget(record.Name))
	case err != nil:
		return err
	case used, slices.ContainsFunc(found.RepoTags, isOthers):
		return forget(mark)
	}
	labels, err := e.ensureVolume(ctx, mark, map[string]string{labelUnused: now.Format(time.RFC3339)})
	if err != nil {
		return err
	}
	if since, err := time.Parse(time.RFC3339, labels[labelUnused]); err != nil || now.Sub(since) < unusedImageLife {
		return err
	}
	for _, name := range append(found.RepoTags, found.ID) { // without force, an image with several tags goes tag by tag
		if _, err := e.client().ImageRemove(ctx, name, client.ImageRemoveOptions{}); err != nil && !errdefs.IsNotFound(err) {
			return err
		}
	}
	return errors.Join(e.forgetTags(ctx, found.ID), forget(mark), forget(record.Name))
}
