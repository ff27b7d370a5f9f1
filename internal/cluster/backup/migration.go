package backup

import (
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/secret"
)

// SaveOlderState writes a state that is about to be migrated into a node's data directory, and returns the file's name,
// also with an error. It does not throttle itself, since the cluster has no leader meanwhile.
func SaveOlderState(dataDir string, state fsm.View, index uint64, master *secret.Keyring) (string, error) {
	name := filepath.Join(dataDir, fmt.Sprintf("before-level-%d%s", fsm.StateLevel, suffix))
	if err := archive.RemoveUnfinished(dataDir, time.Now()); err != nil {
		return name, err
	}
	return name, archive.WriteFile(name, func(to io.Writer) error {
		return write(to, state, index, master, func(w io.Writer) io.Writer { return w })
	})
}
