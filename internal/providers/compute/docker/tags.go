package docker

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

// The provider's own pulls move tags, too. So an empty volume records which image it has left under each tag.
const (
	labelTag       = "as.tag"        // in its long form
	labelTagImage  = "as.tag-image"  // the image's id
	labelTagDigest = "as.tag-digest" // as the pull has reported it; may be empty
)

// longTag returns the same text for all spellings of a tag, such as app and docker.io/library/app:latest.
func longTag(tag string) string {
	named, err := reference.ParseNormalizedNamed(tag)
	if err != nil {
		return tag
	}
	return reference.TagNameOnly(named).String()
}

func tagRecordName(tag, id string) string {
	sum := sha256.Sum256([]byte(longTag(tag) + "\n" + id))
	return fmt.Sprintf("as-tag-%x", sum[:12])
}

// recordTag records the image that the tag names now, and removes the records that no longer hold. After an error,
// the tag counts as moved by others until it is pulled again.
func (e *engine) recordTag(ctx context.Context, tag, digest string) {
	records, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", labelTag)})
	found, _ := e.findImage(ctx, tag) // after the list, so that none of its records is newer
	if err != nil || found == nil {
		return
	}
	own := tagRecordName(tag, found.ID)
	for _, r := range records.Items {
		fitsDigest := digest == "" || r.Labels[labelTagDigest] == digest
		holds := r.Name == own && fitsDigest
		if r.Labels[labelTag] != longTag(tag) {
			holds = e.mayHaveImage(ctx, r.Labels[labelTagImage]) || e.mayHaveImage(ctx, r.Labels[labelTag])
		}
		if !holds {
			_, _ = e.client().VolumeRemove(ctx, r.Name, client.VolumeRemoveOptions{})
		}
	}
	_ = e.createVolume(ctx, own, map[string]string{labelTag: longTag(tag), labelTagImage: found.ID, labelTagDigest: digest})
}

func (e *engine) mayHaveImage(ctx context.Context, name string) bool {
	found, err := e.findImage(ctx, name)
	return found != nil || err != nil
}

// recordMissingTag records the pinned image for a tag that the host lacks, so that wasPulled sees a later build under it
// as a move. Only containerd's store needs that, and only it finds an image by its bare digest.
func (e *engine) recordMissingTag(ctx context.Context, spec providers.MachineSpec) {
	found, _ := e.findImage(ctx, spec.ImageDigest)
	if found == nil {
		return
	}
	labels := map[string]string{labelTag: longTag(spec.Image), labelTagImage: found.ID, labelTagDigest: spec.ImageDigest}
	_ = e.createVolume(ctx, tagRecordName(spec.Image, found.ID), labels)
}

// forgetTags removes the records of an image that is gone.
func (e *engine) forgetTags(ctx context.Context, id string) error {
	filters := client.Filters{}.Add("label", labelTagImage+"="+id)
	records, err := e.client().VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	for _, r := range records.Items {
		_, failure := e.client().VolumeRemove(ctx, r.Name, client.VolumeRemoveOptions{Force: true})
		err = errors.Join(err, failure)
	}
	return err
}

// hasUnrecordedTag is called before a pull, and its result after it. That reports whether the pull has left an image
// under the tag that others had put there: it stays theirs.
func (e *engine) hasUnrecordedTag(ctx context.Context, tag string) func() bool {
	before, _ := e.findImage(ctx, tag) // without an answer, the pull's image is recorded
	return func() bool {
		after, _ := e.findImage(ctx, tag)
		if before == nil || after == nil || before.ID != after.ID {
			return false
		}
		record, err := e.volumeLabels(ctx, tagRecordName(tag, after.ID))
		return err == nil && record == nil
	}
}

// notePull counts a pull as under way until its result is called.
func (e *engine) notePull(name string) (done func()) {
	tag := longTag(name)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.pulling[tag]++
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.pulling[tag]--
		if e.pulling[tag] == 0 {
			delete(e.pulling, tag)
		}
	}
}

// isMovedByOthers reports whether someone else has given the tag to the image: by loading or building it, or with
// heedsPulls by a pull. A copy that was pulled before the host was given the version's image is merely old.
func (e *engine) isMovedByOthers(
	ctx context.Context, spec providers.MachineSpec, found *image.InspectResponse, heedsPulls bool,
) (bool, error) {
	if isPulled, err := e.wasPulled(ctx, spec, found); !isPulled {
		return true, err
	}
	tag := spec.Image
	e.mu.Lock()
	mayLackRecord := e.pulling[longTag(tag)] > 0
	e.mu.Unlock()
	if !heedsPulls || mayLackRecord {
		return false, nil
	}
	record, err := e.volumeLabels(ctx, tagRecordName(tag, found.ID))
	return record == nil, err
}

// hasDigest reports whether the image, which may be nil, is known by the digest.
func hasDigest(found *image.InspectResponse, digest string) bool {
	isIt := func(name string) bool { return strings.HasSuffix(name, "@"+digest) }
	return found != nil && slices.ContainsFunc(found.RepoDigests, isIt)
}

// digestOfTag is digestOf for the image that has the tag now.
func (e *engine) digestOfTag(ctx context.Context, spec providers.MachineSpec) (string, error) {
	found, err := e.findImage(ctx, spec.Image)
	if found == nil {
		return "", err
	}
	return e.digestOf(ctx, spec, found)
}

// digestOf returns the digest under which the tag's repository has the image; "" if it was not pulled from there. Of
// several, that of the last pull counts: the registry may have deleted the others.
func (e *engine) digestOf(ctx context.Context, spec providers.MachineSpec, found *image.InspectResponse) (string, error) {
	if isPulled, err := e.wasPulled(ctx, spec, found); !isPulled {
		return "", err
	}
	tag := spec.Image
	digests := digestsIn(tag, found)
	if len(digests) == 1 {
		return digests[0], nil
	}
	if e.podman.Load() {
		digest, err := e.pulledDigest(ctx, found.ID)
		if !slices.Contains(digests, digest) {
			return "", err
		}
		return digest, nil
	}
	record, err := e.volumeLabels(ctx, tagRecordName(tag, found.ID))
	if slices.Contains(digests, record[labelTagDigest]) {
		return record[labelTagDigest], nil
	}
	return digests[0], err
}

// digestsIn returns the image's digests in the repository of a tag, in order.
func digestsIn(tag string, found *image.InspectResponse) (digests []string) {
	named, err := reference.ParseNormalizedNamed(tag)
	if err != nil {
		return nil
	}
	for _, name := range found.RepoDigests {
		origin, err := reference.ParseNormalizedNamed(name)
		if digested, ok := origin.(reference.Digested); err == nil && ok && origin.Name() == named.Name() {
			digests = append(digests, digested.Digest().String())
		}
	}
	slices.Sort(digests)
	return digests
}
