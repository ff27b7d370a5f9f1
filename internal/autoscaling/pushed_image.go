package autoscaling

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// PushedImageDomain begins the reference of each pushed image. No registry has it.
	PushedImageDomain = "as.internal/"
	// MaxImageRepository leaves space for the hash in an image's id.
	MaxImageRepository = 50
	// UnusedImageLife is how long an image that nothing names is kept.
	UnusedImageLife = 24 * time.Hour

	imageHashDigits = 12
)

// PushedImage is a container image whose layers the nodes keep as files.
type PushedImage struct {
	Namespace  string `cbor:"1,keyasint,omitempty"`
	Repository string `cbor:"2,keyasint,omitempty"`
	// Store is the LayerStore that the namespace had at the push.
	Store string `cbor:"3,keyasint,omitempty"`
	// Config is the image's configuration, which is stored like a layer.
	Config       Layer   `cbor:"4,keyasint,omitempty"`
	Layers       []Layer `cbor:"5,keyasint,omitempty"` // the lowest first; one may occur twice
	Architecture string  `cbor:"6,keyasint,omitempty"`
	CreateTime   Time    `cbor:"7,keyasint,omitempty" time:"history"`
	// UnusedSince is when the leader first found that nothing names the image; 0: it has not.
	UnusedSince Time `cbor:"8,keyasint,omitempty" time:"since"`
}

// Layer is a file of a pushed image.
type Layer struct {
	Digest string `cbor:"1,keyasint,omitempty"` // of the uncompressed content
	Size   int64  `cbor:"2,keyasint,omitempty"` // compressed
}

// LayerStore returns the name of the namespace's store of layers. A later namespace with the same id has another.
func (n *Namespace) LayerStore() string { return cmp.Or(string(n.UID), n.ID) }

// Name returns what identifies the image.
func (i *PushedImage) Name() ImageName {
	hash := strings.TrimPrefix(i.Config.Digest, "sha256:")
	return ImageName{Namespace: i.Namespace, Repository: i.Repository, Hash: hash[:min(len(hash), imageHashDigits)]}
}

// Files returns the configuration and the layers, each once.
func (i *PushedImage) Files() []Layer {
	files := []Layer{i.Config}
	for _, l := range i.Layers {
		if !slices.ContainsFunc(files, func(other Layer) bool { return other.Digest == l.Digest }) {
			files = append(files, l)
		}
	}
	return files
}

// Size returns the bytes of its files.
func (i *PushedImage) Size() (bytes int64) {
	for _, l := range i.Files() {
		bytes += l.Size
	}
	return bytes
}

// SetSize sets that of the file with the digest, in an image that is not in the state.
func (i *PushedImage) SetSize(digest string, size int64) {
	if i.Config.Digest == digest {
		i.Config.Size = size
	}
	for n := range i.Layers {
		if i.Layers[n].Digest == digest {
			i.Layers[n].Size = size
		}
	}
}

// ImageName identifies a pushed image.
type ImageName struct{ Namespace, Repository, Hash string }

var pushedReference = regexp.MustCompile(`^as\.internal/([a-z0-9-]+)/([a-z0-9-]+):([0-9a-f]{12})$`)

// ParseImageName reads the reference of a pushed image. Any other image, also in that domain, is left to registries.
func ParseImageName(reference string) (ImageName, bool) {
	if !strings.HasPrefix(reference, PushedImageDomain) {
		return ImageName{}, false
	}
	parts := pushedReference.FindStringSubmatch(reference)
	if parts == nil {
		return ImageName{}, false
	}
	return ImageName{Namespace: parts[1], Repository: parts[2], Hash: parts[3]}, true
}

// IsPushedImage reports whether the reference is that of a pushed image.
func IsPushedImage(reference string) bool {
	_, isPushed := ParseImageName(reference)
	return isPushed
}

// ID returns the image's id within its namespace.
func (n ImageName) ID() string { return n.Repository + "-" + n.Hash }

// Resource returns its full name in the API.
func (n ImageName) Resource() string { return ImageResource(n.Namespace, n.ID()) }

// String returns the reference by which configurations and engines know the image. Without a hash, it has no tag.
func (n ImageName) String() string {
	return strings.TrimSuffix(PushedImageDomain+n.Namespace+"/"+n.Repository+":"+n.Hash, ":")
}

// ImageResource returns the full name of a pushed image.
func ImageResource(namespace, id string) string {
	return NamespaceResource(namespace) + "/images/" + id
}

// ValidateImageRepository checks the name that a push gives to an image.
func ValidateImageRepository(name string) error {
	if ValidID(name) && len(name) <= MaxImageRepository {
		return nil
	}
	return FieldErrorf("repository", "%q must have lower-case letters, digits and hyphens, begin with a letter, "+
		"not end with a hyphen, and have at most %d characters", name, MaxImageRepository)
}

// MaxUnpacked returns the most that compressed bytes of an image may unpack to. Programs and texts stay far below it.
func MaxUnpacked(compressed int64) int64 { return 1<<30 + 100*compressed }
