package providers

import (
	"context"
	"errors"
	"io"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
)

// ErrImageGone is the cause of an error if neither the host nor the registry has the ImageDigest of a specification
// with ExactImage.
var ErrImageGone = errors.New("is gone from the registry and from the host")

// ErrWrongArchitecture is the cause of an error if the image has no variant for the host's architecture.
var ErrWrongArchitecture = errors.New("the image is not built for the host's architecture")

// ErrLayerLost is the cause of an error if every node has responded that it lacks a layer of a pushed image.
var ErrLayerLost = errors.New(phrase.LayerLost)

// PushedImage is an image whose layers the nodes keep.
type PushedImage struct {
	*autoscaling.PushedImage
	// Open returns the file with the digest, from another node if this one lacks it.
	Open ImageOpener
	// Peek is Open for a file of which only the digest and the size are needed. It spares the check of the content.
	Peek ImageOpener
}

// ImageOpener returns a file of a pushed image.
type ImageOpener func(ctx context.Context, digest string) (*ImageFile, error)

// ImageFile is a layer or the configuration of a pushed image, compressed with gzip. If it is damaged, reading ends with
// an error, and the next Open fetches it again.
type ImageFile struct {
	io.ReadCloser
	// Digest and Size are those of the compressed bytes.
	Digest string
	Size   int64
}

// ResolvedImage is what the tag of a specification names on a host.
type ResolvedImage struct {
	// Digest gets the same image on every host. It is empty if launches are to follow the tag.
	Digest string
	// Stale is why the host could not renew its copy; "": it has, or had no need to. Such a copy is not pinned.
	Stale string
}

// ImageResolver is implemented by compute providers that can launch the ImageDigest of a specification.
//
// ResolveImage does about the tag what Ensure would without an ImageDigest, and has the errors of Ensure.
//
// TagHasMoved asks the registry, through the host, whether the tag names another image than ImageDigest. It pulls
// nothing.
//
// LocalImages returns the id of the image that a launch on the host would get, or "" if the host lacks it. It also
// returns the ImageID of each of the machines that exists.
type ImageResolver interface {
	ResolveImage(ctx context.Context, host string, spec MachineSpec) (ResolvedImage, error)
	TagHasMoved(ctx context.Context, host string, spec MachineSpec) (bool, error)
	LocalImages(ctx context.Context, host string, spec MachineSpec, machineIDs []string) (next string, used []string, err error)
}

// ImageFacts is what an image declares.
type ImageFacts struct {
	Digest       string   // in its registry; may be empty
	Volumes      []string // clean paths, sorted
	Ports        []int32  // TCP, sorted
	Architecture string
	WorkingDir   string
	Program      string // the name of the file that its default command runs; the arguments may have credentials
}

// ImageInspector is implemented by compute providers that can describe the image that Ensure would choose on a host.
//
// InspectImage changes nothing. It returns NotFound if the host lacks the image.
//
// FetchImage first pulls what the launch of a new version would, however long that takes.
type ImageInspector interface {
	InspectImage(ctx context.Context, host string, spec MachineSpec) (ImageFacts, error)
	FetchImage(ctx context.Context, host string, spec MachineSpec) (ImageFacts, error)
}
