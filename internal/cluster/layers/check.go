package layers

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

var errEndless = errors.New("it unpacks to over 100 times its size, and to over 1 GiB; " +
	"leave large empty or sparse files out of the image")

// checkLayer reads a compressed layer to its end. It refuses one that is no tar archive, has another digest, or would
// take a host's disk with few bytes.
func checkLayer(digest string, compressed io.Reader) error {
	packed := &countingReader{from: compressed}
	actual, err := unpack(packed)
	switch {
	case packed.err != nil:
		return packed.err
	case errors.Is(err, errEndless):
		return autoscaling.Errorf(autoscaling.InvalidArgument, "layer %.19s is refused: %v", digest, err)
	case err != nil:
		return autoscaling.Errorf(autoscaling.InvalidArgument,
			"layer %.19s is not a whole tar archive in gzip (%s): build or save the image again", digest, text.Line(err.Error()))
	case actual != digest:
		return autoscaling.Errorf(autoscaling.InvalidArgument,
			"layer %.19s has the digest %.19s instead, so it is damaged: build or save the image again", digest, actual)
	}
	return nil
}

// unpack returns the digest of the uncompressed archive.
func unpack(packed *countingReader) (string, error) {
	unpacker, err := gzip.NewReader(packed)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	unpacked := &countingReader{from: io.TeeReader(unpacker, sum)}
	unpacked.limit = func() int64 { return autoscaling.MaxUnpacked(packed.bytes) }
	archive := tar.NewReader(unpacked)
	var files int64 // sparse ones have more than the archive
	for {           // ends with the archive, or at the limit
		header, err := archive.Next()
		if files < 0 || files > unpacked.limit() { // the file before has been read by now
			return "", errEndless
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return "", err
		}
		files += max(header.Size, 0)
	}
	if _, err := io.Copy(io.Discard, unpacked); err != nil { // the padding
		return "", err
	}
	return digestOf(sum.Sum(nil)), nil
}

// countingReader counts bytes, and keeps the error of its source apart from what readers above make of it.
type countingReader struct {
	from  io.Reader
	bytes int64
	limit func() int64 // may be nil
	err   error
}

func (r *countingReader) Read(p []byte) (int, error) {
	if r.limit != nil && r.bytes > r.limit() {
		return 0, errEndless
	}
	n, err := r.from.Read(p)
	r.bytes += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}
