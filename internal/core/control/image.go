package control

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// MaxImages is how many pushed images a namespace may have.
const MaxImages = 1000

// ImageID names a pushed image as the API does.
type ImageID struct{ Namespace, ID string }

// FindImage looks a pushed image up.
func FindImage(r fsm.Reader, name ImageID) (*autoscaling.PushedImage, error) {
	n, err := FindNamespace(r, name.Namespace)
	if err != nil {
		return nil, err
	}
	if i := r.PushedImage(n.ID, name.ID); i != nil {
		return i, nil
	}
	return nil, notFound(autoscaling.ImageResource(n.ID, name.ID))
}

// CheckImage returns why the image cannot be recorded. A push asks before it receives any layer.
func CheckImage(r fsm.Reader, i *autoscaling.PushedImage) error {
	if hold := r.Hold(); hold != nil {
		return hold.Refusal()
	}
	if err := autoscaling.ValidateImageRepository(i.Repository); err != nil {
		return err
	}
	n, err := FindNamespace(r, i.Namespace)
	if err != nil {
		return err
	}
	if n.LayerStore() != i.Store {
		return autoscaling.Errorf(autoscaling.WrongState, "namespace %s has changed during the push: push again", n.ID)
	}
	switch was := r.PushedImage(i.Namespace, i.Name().ID()); {
	case was == nil:
		err = checkLimit("images", r.PushedImages(i.Namespace), MaxImages)
	case was.Config.Digest != i.Config.Digest:
		err = alreadyExists(i.Name().Resource())
	}
	if err != nil {
		return err
	}
	if err := checkArchitecture(r, i); err != nil {
		return err
	}
	return CheckImageQuota(r, i)
}

// checkArchitecture refuses an image that no host could run. While no host's architecture is known, any may come.
func checkArchitecture(r fsm.Reader, i *autoscaling.PushedImage) error {
	known := map[string]bool{}
	for h := range r.Hosts("") {
		known[h.Architecture] = true
	}
	for g := range r.Groups("") {
		if g.HostGroup != nil {
			maps.Copy(known, rentableArchitectures(r, g))
		}
	}
	delete(known, "")
	if len(known) == 0 || known[i.Architecture] {
		return nil
	}
	architectures := slices.Sorted(maps.Keys(known))
	return autoscaling.Errorf(autoscaling.InvalidArgument,
		"the image is built for %s, and the hosts are %s: build it with --platform linux/%s, or with that platform in its Compose file",
		i.Architecture, strings.Join(architectures, " or "), architectures[0])
}

// rentableArchitectures returns those of the types that a host group rents, as far as its catalog has them.
func rentableArchitectures(r fsm.Reader, g *autoscaling.Group) map[string]bool {
	architectures := map[string]bool{}
	if v := assess.ConfigurationOf(r, g); v != nil {
		for _, t := range v.Template.InstanceTypes {
			architectures[r.Catalog(v.Template.Provider).Type(t.Type, "").Architecture] = true
		}
	}
	return architectures
}

// CheckImageQuota refuses an image that would take its namespace beyond the quota imageMib.
func CheckImageQuota(r fsm.Reader, i *autoscaling.PushedImage) error {
	limit, limited := r.Namespace(i.Namespace).Quota(autoscaling.QuotaImageMiB)
	if !limited {
		return nil
	}
	stored := slices.Collect(r.PushedImages(i.Namespace))
	before := imageBytes(stored)
	after := imageBytes(append(stored, i))
	if after <= before || after <= int64(limit)<<20 {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.LimitExceeded,
		"the image does not fit into the quota imageMib of namespace %s, which has %d of %d MiB in use: %s",
		i.Namespace, inMiB(before), limit, adviseOnImageQuota(r, i, limit))
	err.Resource = autoscaling.NamespaceResource(i.Namespace)
	err.Metadata = map[string]string{
		"quota": string(autoscaling.QuotaImageMiB), "limit": strconv.Itoa(int(limit)), "use": strconv.Itoa(int(inMiB(before))),
	}
	return err
}

// adviseOnImageQuota returns how the image can fit. It advises only deletions that are allowed, and that free enough.
func adviseOnImageQuota(r fsm.Reader, i *autoscaling.PushedImage, limit int32) string {
	const mostNamed = 5
	uses := versions.ImageUses(r, i.Namespace)
	needed := []*autoscaling.PushedImage{i}
	var unused []*autoscaling.PushedImage
	for other := range r.PushedImages(i.Namespace) {
		if _, isUsed := uses[other.Name().String()]; isUsed {
			needed = append(needed, other)
		} else {
			unused = append(unused, other)
		}
	}
	raise := fmt.Sprintf("have the quota raised, at least with `asctl namespace update %s --quota imageMib=%d`",
		i.Namespace, inMiB(imageBytes(slices.Concat(needed, unused))))
	if inMiB(imageBytes(needed)) > limit {
		return "no deletion frees enough, since a group keeps the image that it runs and the one for a rollback; " + raise
	}
	var ids []string
	for _, other := range unused[:min(len(unused), mostNamed)] {
		ids = append(ids, other.Name().ID())
	}
	return fmt.Sprintf("delete unused images, such as %s, with `asctl image delete IMAGE -n %s`, or %s",
		strings.Join(ids, ", "), i.Namespace, raise)
}

// imageBytes counts a layer that images share once.
func imageBytes(images []*autoscaling.PushedImage) (bytes int64) {
	type file struct{ store, digest string }
	counted := map[file]bool{}
	for _, i := range images {
		for _, l := range i.Files() {
			if f := (file{i.Store, l.Digest}); !counted[f] {
				counted[f] = true
				bytes += l.Size
			}
		}
	}
	return bytes
}

func inMiB(bytes int64) int32 { return int32((bytes + 1<<20 - 1) >> 20) }

// RecordImageRequest has an image whose layers a majority of the nodes has.
type RecordImageRequest struct {
	Image autoscaling.PushedImage
	// BroughtLayers reports that the leader lacked some of them.
	BroughtLayers bool
}

// RecordImage records a push. The image is kept for a day from now, even if nothing names it.
func (o Operations) RecordImage(tx *fsm.Tx, req RecordImageRequest) (*autoscaling.PushedImage, error) {
	i := &req.Image
	if err := CheckImage(tx.Reader, i); err != nil {
		return nil, err
	}
	i.CreateTime = tx.Now()
	was := tx.PushedImage(i.Namespace, i.Name().ID())
	if was != nil {
		i.CreateTime = was.CreateTime
	}
	if !reflect.DeepEqual(i, was) {
		tx.PutPushedImage(i)
	}
	if req.BroughtLayers || was == nil { // launches may have failed for want of the image
		retryLaunches(tx, i.Namespace, versions.ImageUses(tx.Reader, i.Namespace)[i.Name().String()].Groups)
	}
	return i, nil
}

// retryLaunches ends the backoff of the groups with these ids.
func retryLaunches(tx *fsm.Tx, namespace string, groups []string) {
	for _, id := range groups {
		if g := *tx.GroupByID(namespace, id); assess.HasFailures(tx.Reader, &g) {
			lifecycle.ResetLaunchFailures(tx, &g)
			lifecycle.PutGroup(tx, &g)
		}
	}
}

// DeleteImage deletes an image. It is refused with IN_USE while a version that can run or be rolled back to names it.
func (o Operations) DeleteImage(tx *fsm.Tx, name ImageID) error {
	i, err := FindImage(tx.Reader, name)
	if err != nil {
		return err
	}
	use, isUsed := versions.ImageUses(tx.Reader, i.Namespace)[i.Name().String()]
	if !isUsed {
		tx.DeletePushedImage(i)
		return nil
	}
	refusal := &autoscaling.Error{Reason: autoscaling.InUse, Resource: i.Name().Resource()}
	if len(use.Groups) > 0 {
		refusal.Message = "group " + use.Groups[0] + " runs image " + i.Name().String() + ", or may roll back to it"
	} else {
		refusal.Message = "configuration " + use.Configurations[0] + " names image " + i.Name().String()
	}
	return refusal
}

// checkPushedImage refuses a template that names a pushed image which its namespace does not have. The refusal for the
// image of another namespace is the same whether that exists or not.
func checkPushedImage(r fsm.Reader, namespace string, t *autoscaling.Template) error {
	name, isPushed := autoscaling.ParseImageName(t.Image)
	switch {
	case !isPushed:
		return nil
	case name.Namespace != namespace:
		return autoscaling.FieldErrorf("image", "namespace %s can run only the images that were pushed to it: "+
			"run `asctl image push IMAGE -n %[1]s`, and name what that prints", namespace)
	case r.PushedImage(namespace, name.ID()) != nil:
		return nil
	}
	err := autoscaling.Errorf(autoscaling.DependencyMissing,
		"image %s was not pushed, or has been unused for a day: run `asctl image push IMAGE --name %s -n %s`",
		t.Image, name.Repository, namespace)
	err.Field = "image"
	return err
}
