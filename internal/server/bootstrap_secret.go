package server

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/access"
)

// BootstrapFile is the file in the data directory with the secret by which the first token is created.
const BootstrapFile = "bootstrap-token"

// bootstrapSecret returns the content of the file, or "". It reads the file each time: only calls that create the first
// token need it.
func (n *Node) bootstrapSecret() string {
	text, err := os.ReadFile(filepath.Join(n.config.DataDir, BootstrapFile))
	if err != nil || n.config.DataDir == "" {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// keepBootstrapSecret keeps the file while the cluster has no first token, until ctx ends.
func (n *Node) keepBootstrapSecret(ctx context.Context) error {
	tick := time.NewTicker(catchUpPoll) // at first, because readiness waits for the file
	defer tick.Stop()
	for { // ends with ctx
		view := n.cluster.View()
		isCurrent := view.Cluster() != nil && n.cluster.Age() < time.Second
		if isCurrent {
			if err := updateBootstrapFile(n.config.DataDir, n.bootstrapSecret(), view.Bootstrap()); err != nil {
				n.log.Warn("the secret for the first token cannot be kept", "error", err)
			}
			if n.bootstrapPending.Swap(false) {
				tick.Reset(time.Second)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// updateBootstrapFile makes a secret for a cluster without a first token, and removes one that is spent.
func updateBootstrapFile(dir, secret string, done *autoscaling.Bootstrap) error {
	if done == nil {
		if secret != "" {
			return nil
		}
		return writeBootstrapSecret(dir, access.BootstrapPrefix)
	}
	id, isReset := access.TokenID(access.ResetPrefix, secret)
	if secret == "" || isReset && !slices.Contains(done.Resets, id) {
		return nil
	}
	if err := os.Remove(filepath.Join(dir, BootstrapFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ResetAuth lets the holder of a new secret in the data directory create a further first token.
func ResetAuth(dir string) error { return writeBootstrapSecret(dir, access.ResetPrefix) }

// writeBootstrapSecret writes a new secret in one step.
func writeBootstrapSecret(dir, prefix string) error {
	var random [access.TokenRandom]byte
	_, _ = rand.Read(random[:]) // never fails
	_, text := access.NewToken(prefix, random)
	file, err := os.CreateTemp(dir, BootstrapFile+"-*") // mode 0600
	if err != nil {
		return err
	}
	_, err = file.WriteString(text + "\n")
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), filepath.Join(dir, BootstrapFile))
	}
	if err != nil {
		_ = os.Remove(file.Name())
	}
	return err
}
