package layers

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/klauspost/compress/gzip"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

const (
	maxConfig = 1 << 20
	// maxLayers is what Docker allows.
	maxLayers = 127
	// maxArchitecture is longer than any name that Go has.
	maxArchitecture = 16

	// Each push takes a few MiB of memory.
	maxPushes             = 12
	maxPushesPerNamespace = 4
)

// Describe returns the record of the image with that configuration, without the sizes of its files.
func Describe(n *autoscaling.Namespace, repository string, config []byte) (*autoscaling.PushedImage, error) {
	if len(config) > maxConfig {
		return nil, autoscaling.FieldErrorf("config", "has %d bytes, and may have %d", len(config), maxConfig)
	}
	c, err := v1.ParseConfigFile(bytes.NewReader(config))
	switch {
	case err != nil:
		return nil, autoscaling.FieldErrorf("config", "is not the configuration of an image: %s", text.Line(err.Error()))
	case c.OS != "linux":
		return nil, autoscaling.FieldErrorf("config", "the image is for the system %.20q, and the hosts run linux", c.OS)
	case !autoscaling.ValidID(c.Architecture) && c.Architecture != "386", len(c.Architecture) > maxArchitecture:
		return nil, autoscaling.FieldErrorf("config", "%.20q is no architecture, such as amd64", c.Architecture)
	case len(c.RootFS.DiffIDs) == 0 || len(c.RootFS.DiffIDs) > maxLayers:
		return nil, autoscaling.FieldErrorf("config", "the image has %d layers, and needs 1 to %d", len(c.RootFS.DiffIDs), maxLayers)
	}
	sum := sha256.Sum256(config)
	i := &autoscaling.PushedImage{
		Namespace: n.ID, Repository: repository, Store: n.LayerStore(), Architecture: c.Architecture,
		Config: autoscaling.Layer{Digest: digestOf(sum[:])},
	}
	for _, digest := range c.RootFS.DiffIDs {
		if !digestPattern.MatchString(digest.String()) {
			return nil, autoscaling.FieldErrorf("config", "the digest of a layer is not a SHA-256")
		}
		i.Layers = append(i.Layers, autoscaling.Layer{Digest: digest.String()})
	}
	return i, nil
}

// Push takes the files of an image on the leader. One goroutine uses it.
type Push struct {
	// Image has the sizes of the files that have arrived.
	Image *autoscaling.PushedImage
	// Missing has the digests of the layers that the node lacks.
	Missing []string

	keeper *Keeper
	claim  *claim
}

// BeginPush keeps the image's files on this node until End.
func (k *Keeper) BeginPush(i *autoscaling.PushedImage) (*Push, error) {
	if err := k.countPush(i.Namespace); err != nil {
		return nil, err
	}
	p := &Push{Image: i, keeper: k, claim: k.claim(i.Store, i.Files())}
	for _, l := range i.Files() {
		size, exists := k.files.size(key{i.Store, l.Digest})
		i.SetSize(l.Digest, size)
		if !exists && l.Digest != i.Config.Digest {
			p.Missing = append(p.Missing, l.Digest)
		}
	}
	return p, nil
}

func (k *Keeper) countPush(namespace string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	all := 0
	for _, n := range k.pushes {
		all += n
	}
	if all >= maxPushes || k.pushes[namespace] >= maxPushesPerNamespace {
		return &autoscaling.Error{
			Reason: autoscaling.LimitExceeded, RetryAfter: passInterval,
			Message: "the leader takes as many pushes as it may at a time; retry later",
		}
	}
	k.pushes[namespace]++
	return nil
}

// BringsFiles reports whether the node lacked any file of the image.
func (p *Push) BringsFiles() bool { return len(p.claim.added) > 0 }

// End is called with the push's result, after its record is written. A push that was refused leaves no file behind.
// One that was interrupted leaves its whole layers, for the next.
func (p *Push) End(result error) {
	p.claim.release(isRefusal(result))
	k := p.keeper
	k.mu.Lock()
	defer k.mu.Unlock()
	k.pushes[p.Image.Namespace]--
	if k.pushes[p.Image.Namespace] == 0 {
		delete(k.pushes, p.Image.Namespace)
	}
}

// isRefusal reports whether the error is a decision, which a repetition would meet again.
func isRefusal(err error) bool {
	refusal, ok := errors.AsType[*autoscaling.Error](err)
	return ok && refusal.Reason != autoscaling.NoLeader && refusal.Reason != autoscaling.OutcomeUnknown
}

// StoreConfig stores the configuration from which the image was described.
func (p *Push) StoreConfig(config []byte) error {
	if p.Image.Config.Size > 0 {
		return nil
	}
	return p.store(p.Image.Config.Digest, func(to *partial) error {
		packer := gzip.NewWriter(to)
		_, err := packer.Write(config)
		return errors.Join(err, packer.Close())
	})
}

// StoreLayer stores a layer that is compressed with gzip, if it unpacks to the digest. Errors of the reader are returned
// as they are.
func (p *Push) StoreLayer(digest string, compressed io.Reader) error {
	return p.store(digest, func(to *partial) error { return checkLayer(digest, io.TeeReader(compressed, to)) })
}

func (p *Push) store(digest string, write func(*partial) error) error {
	k := p.keeper
	to, err := k.files.create(p.Image.Store, k.checkSpace)
	if err != nil {
		return err
	}
	defer to.close()
	if err := write(to); err != nil {
		return err
	}
	p.Image.SetSize(digest, to.size)
	return k.files.commit(to, key{p.Image.Store, digest})
}

// Replicate returns when a majority of the voters has all files.
func (p *Push) Replicate(ctx context.Context) error {
	return p.keeper.replicate(ctx, fetchRequest{Store: p.Image.Store, Files: p.Image.Files()})
}
