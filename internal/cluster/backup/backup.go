// Package backup writes the replicated state to files that outlive the cluster. It must never delay a change: it reads
// a frozen state and uses at most a quarter of a processor.
package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/throttle"
	"github.com/asctl/as/internal/trust/secret"
)

// Write writes the state as a file of package archive. It has the keys for the tokens of instances only if the master key,
// which may be nil, seals them. Index is a position of the log that the state includes. The state is encoded twice: for the
// size and the checksum in the header, and then to be written.
func Write(ctx context.Context, to io.Writer, state fsm.View, index uint64, master *secret.Keyring) error {
	return write(to, state, index, master, func(w io.Writer) io.Writer { return throttle.NewWriter(ctx, w) })
}

// write encodes the state into the writers that paced returns.
func write(to io.Writer, state fsm.View, index uint64, master *secret.Keyring, paced func(io.Writer) io.Writer) error {
	state = state.WithoutKeys(sealKeys(state, master)...)
	sum, size := sha256.New(), new(counter)
	// The throttle comes last, so that hashing counts as work.
	if err := state.Encode(io.MultiWriter(sum, size, paced(io.Discard))); err != nil {
		return err
	}
	header := archive.Header{
		Index: index, Time: state.Stamp().Std(), Records: state.CountRecords(),
		Size: int64(*size), SHA256: hex.EncodeToString(sum.Sum(nil)),
	}
	header.Term, _ = state.LogPosition()
	if c := state.Cluster(); c != nil {
		header.Cluster, header.ClusterID, header.Incarnation = c.Name, string(c.ID), string(c.Incarnation)
	}
	lines, err := header.Encode()
	if err != nil {
		return err
	}
	if _, err := to.Write(lines); err != nil {
		return fmt.Errorf("write the header: %w", err)
	}
	return state.Encode(paced(to))
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(b []byte) (int, error) {
	*c += counter(len(b))
	return len(b), nil
}
