package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var pushedImages = flat(
	func(st *state) *table[string, *autoscaling.PushedImage] { return &st.images },
	func(i *autoscaling.PushedImage) key { return key{a: i.Namespace, b: i.Name().ID()} },
)

// PushedImage returns an image, or nil.
func (r Reader) PushedImage(namespace, id string) *autoscaling.PushedImage {
	i, _ := r.st.images.get(name(namespace, id))
	return i
}

// PushedImages returns the images of a namespace by id, or all of them by namespace and id if the namespace is empty.
func (r Reader) PushedImages(namespace string) iter.Seq[*autoscaling.PushedImage] {
	return values(withPrefix(&r.st.images, r.st.mutable, prefix(namespace)))
}

func (tx *Tx) PutPushedImage(i *autoscaling.PushedImage) { tx.put(kindImage, i) }

// DeletePushedImage deletes an image, if it exists.
func (tx *Tx) DeletePushedImage(i *autoscaling.PushedImage) {
	tx.delete(kindImage, pushedImages.key(i))
}
