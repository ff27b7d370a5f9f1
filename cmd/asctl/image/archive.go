// Package image gets container images from the user's Docker or from archives, and pushes them to a cluster.
package image

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/asctl/as/internal/autoscaling"
)

// Archive is a file as docker save writes it.
type Archive struct {
	file   *os.File
	size   int64
	images tarball.Manifest
}

// Open reads the list of an archive, which may be compressed. Unless that is a plain regular file, it is first copied
// to a temporary one. Otherwise Close closes it.
func Open(from io.Reader) (*Archive, error) {
	file, isFile := from.(*os.File)
	if !isFile || !isPlainArchive(file) {
		var err error
		if file, err = spool(func(to io.Writer) error { return unpackArchive(to, from) }); err != nil {
			return nil, err
		}
	}
	return openFile(file)
}

func isPlainArchive(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	return compressionOf(bufio.NewReader(io.NewSectionReader(f, 0, info.Size()))) == ""
}

// spool returns a temporary file with what write writes. The file has no name, so not even a kill leaves it behind.
func spool(write func(io.Writer) error) (*os.File, error) {
	file, err := os.CreateTemp("", "asctl-image-")
	if err != nil {
		return nil, fmt.Errorf("%w; TMPDIR names the directory for temporary files", err)
	}
	if err := errors.Join(os.Remove(file.Name()), write(file)); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func unpackArchive(to io.Writer, from io.Reader) error {
	packed := &counter{from: from}
	plain, err := decompressed(packed)
	if err != nil {
		return err
	}
	defer plain.Close()
	for written := int64(0); written <= autoscaling.MaxUnpacked(packed.bytes); {
		n, err := io.CopyN(to, plain, partSize)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		written += n
	}
	return errors.New("it unpacks to over 100 times its size, and to over 1 GiB")
}

type counter struct {
	from  io.Reader
	bytes int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	c.bytes += int64(n)
	return n, err
}

// compressionOf returns gzip, zstd or "".
func compressionOf(r *bufio.Reader) string {
	head, _ := r.Peek(4) // a later read meets the error again
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		return "gzip"
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		return "zstd"
	}
	return ""
}

// decompressed returns the content of a stream that may be compressed.
func decompressed(from io.Reader) (io.ReadCloser, error) {
	r := bufio.NewReader(from)
	switch compressionOf(r) {
	case "gzip":
		return gzip.NewReader(r)
	case "zstd":
		decoder, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return decoder.IOReadCloser(), nil
	}
	return io.NopCloser(r), nil
}

func openFile(file *os.File) (*Archive, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	a := &Archive{file: file, size: info.Size()}
	a.images, err = tarball.LoadManifest(a.open)
	if err == nil && len(a.images) == 0 {
		err = errors.New("it lists no image")
	}
	if err != nil {
		_ = a.Close()
		return nil, fmt.Errorf("it is no whole archive of an image (%w): write one with docker save", err)
	}
	return a, nil
}

// section lets a tar reader skip what it does not need.
type section struct{ *io.SectionReader }

func (section) Close() error { return nil }

func (a *Archive) open() (io.ReadCloser, error) {
	return section{io.NewSectionReader(a.file, 0, a.size)}, nil
}

// Close closes the file.
func (a *Archive) Close() error { return a.file.Close() }

// Tags returns those of all its images.
func (a *Archive) Tags() (tags []string) {
	for _, image := range a.images {
		tags = append(tags, image.RepoTags...)
	}
	return tags
}

// Image is one image of an archive that is still open.
type Image struct {
	config []byte
	source v1.Image
}

// Image returns the image with the tag or, for "", the only one.
func (a *Archive) Image(tag string) (*Image, error) {
	var wanted *name.Tag
	if tag != "" {
		parsed, err := name.NewTag(tag)
		if err != nil {
			return nil, fmt.Errorf("%q is no tag of an image", tag)
		}
		wanted = &parsed
	} else if len(a.images) > 1 {
		return nil, fmt.Errorf("it has %d images: name one of them, such as %s", len(a.images), strings.Join(a.Tags(), " or "))
	}
	source, err := tarball.Image(a.open, wanted)
	if err != nil {
		return nil, err
	}
	config, err := source.RawConfigFile()
	return &Image{config: config, source: source}, err
}

// Relabeled returns the image with another value of a label. All other bytes of its configuration stay, so it has the
// digest that BuildKit gives the same build with that label.
func (i *Image) Relabeled(label, from, to string) *Image {
	entry := func(value string) []byte { return fmt.Appendf(nil, "%q:%q", label, value) }
	return &Image{config: bytes.ReplaceAll(i.config, entry(from), entry(to)), source: i.source}
}

// writeLayer writes the layer with that digest, compressed with gzip.
func (i *Image) writeLayer(to io.Writer, digest string) error {
	hash, err := v1.NewHash(digest)
	if err != nil {
		return err
	}
	layer, err := i.source.LayerByDiffID(hash)
	if err != nil {
		return err
	}
	stored, err := layer.Uncompressed()
	if err != nil {
		return err
	}
	defer stored.Close()
	plain, err := decompressed(stored) // the library takes all layers for uncompressed if the first one is
	if err != nil {
		return err
	}
	defer plain.Close()
	packer, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level is valid
	if _, err := io.Copy(packer, plain); err != nil {
		return err
	}
	return packer.Close()
}
