// Package archive defines the file of a saved state: a header that people can read, and the encoded state. It does not
// know what the state means, so a client can check a file without a server.
//
// A file begins with two lines. The state follows, in the format of package fsm.
//
//	assnapshot 1 <SHA-256 of the next line>
//	{"cluster":"main",…,"size":<bytes of the state>,"sha256":"<of the state>"}
package archive

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"
)

const (
	magic     = "assnapshot "
	format    = "1"
	maxHeader = 64 << 10 // bytes of a line
)

// ErrDamaged means that a file was changed or cut off after it was written.
var ErrDamaged = errors.New("the snapshot is damaged")

// Header describes a saved state.
type Header struct {
	Cluster     string    `json:"cluster"`
	ClusterID   string    `json:"cluster_id"`
	Incarnation string    `json:"incarnation"` // a restored state gets a new one
	Index       uint64    `json:"index"`       // of the log; the state has at least all entries up to it
	Term        uint64    `json:"term"`
	Time        time.Time `json:"time"` // the cluster's time of the last change
	// Records has the number of records of each kind, including ended and deleted ones.
	Records map[string]int `json:"records"`
	Size    int64          `json:"size"`   // of the state, in bytes
	SHA256  string         `json:"sha256"` // of the state, in hexadecimal
}

// Encode returns the lines before the state.
func (h Header) Encode() ([]byte, error) {
	line, err := json.Marshal(h)
	if err != nil {
		return nil, fmt.Errorf("encode the header: %w", err)
	}
	line = append(line, '\n')
	return append(fmt.Appendf(nil, "%s%s %x\n", magic, format, sha256.Sum256(line)), line...), nil
}

// Reader reads the state from a file. It returns ErrDamaged instead of the end if the file is not as it was written.
type Reader struct {
	Header Header

	from *bufio.Reader
	sum  hash.Hash
	left int64 // bytes of the state
}

// NewReader reads and checks the header.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{from: bufio.NewReaderSize(from, maxHeader), sum: sha256.New()}
	first, err := r.line()
	if err != nil {
		return nil, err
	}
	rest, ours := strings.CutPrefix(first, magic)
	if !ours {
		return nil, errors.New("this is not a snapshot of AS: it must begin with \"" + magic + format + "\"")
	}
	version, sum, _ := strings.Cut(strings.TrimSuffix(rest, "\n"), " ")
	if version != format {
		return nil, fmt.Errorf("the format %q of the snapshot is unknown; this version knows format %s", version, format)
	}
	second, err := r.line()
	if err != nil {
		return nil, err
	}
	if own := sha256.Sum256([]byte(second)); sum != hex.EncodeToString(own[:]) {
		return nil, fmt.Errorf("%w: the checksum of its header is wrong", ErrDamaged)
	}
	if err := json.Unmarshal([]byte(second), &r.Header); err != nil {
		return nil, fmt.Errorf("%w: read the header: %w", ErrDamaged, err)
	}
	r.left = r.Header.Size
	return r, nil
}

// line returns the next line with its end.
func (r *Reader) line() (string, error) {
	line, err := r.from.ReadSlice('\n')
	switch {
	case err == nil:
		return string(line), nil
	case errors.Is(err, bufio.ErrBufferFull):
		return "", errors.New("this is not a snapshot of AS: its header is too long")
	case errors.Is(err, io.EOF):
		return "", fmt.Errorf("%w: it ends within its header", ErrDamaged)
	}
	return "", err
}

func (r *Reader) Read(b []byte) (int, error) {
	if r.left <= 0 {
		return 0, r.end()
	}
	n, err := r.from.Read(b[:min(int64(len(b)), r.left)])
	r.sum.Write(b[:n])
	r.left -= int64(n)
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: it is cut off, %d of %d bytes are missing", ErrDamaged, r.left, r.Header.Size)
	}
	return n, err
}

// end returns io.EOF if the whole state was read as it was written and nothing follows.
func (r *Reader) end() error {
	if _, err := r.from.Peek(1); err == nil {
		return fmt.Errorf("%w: data follows after its end", ErrDamaged)
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if r.Header.SHA256 != hex.EncodeToString(r.sum.Sum(nil)) {
		return fmt.Errorf("%w: the checksum of the state is wrong", ErrDamaged)
	}
	return io.EOF
}

// Check reads a whole file and returns its header.
func Check(from io.Reader) (Header, error) {
	r, err := NewReader(from)
	if err != nil {
		return Header{}, err
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		return Header{}, err
	}
	return r.Header, nil
}
