package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/trust/secret"
)

// masterKeys are the keys that seal and open secrets on this node.
type masterKeys struct {
	secret.Keyring
	source  secret.Source          // zero: the keys never change
	problem atomic.Pointer[string] // of the last check; nil or "": none
}

// checkMasterKey reads the master keys, if there is a source.
func (c *Config) checkMasterKey() error {
	if c.MasterKey == (secret.Source{}) {
		return nil
	}
	if err := new(secret.Keyring).Load(c.MasterKey); err != nil {
		return fmt.Errorf("master-key: %w", err)
	}
	return nil
}

// open reads the keys. A --dev node without a source creates a key, and keeps it for as long as its state.
func (k *masterKeys) open(c *Config) error {
	switch k.source = c.MasterKey; {
	case k.source != secret.Source{}:
	case !c.Dev:
		return nil
	case c.DataDir == "":
		return k.Set(secret.NewKey())
	default:
		k.source.File = filepath.Join(c.DataDir, "master-key")
		if _, err := os.Stat(k.source.File); errors.Is(err, fs.ErrNotExist) {
			if err := errors.Join(os.MkdirAll(c.DataDir, 0o700), os.WriteFile(k.source.File, []byte(secret.NewKey()+"\n"), 0o600)); err != nil {
				return err
			}
		}
	}
	return k.Load(k.source)
}

// watchMasterKeys reads the file of the keys again every second, and compares them with those of the secrets
// and the access keys.
func (n *Node) watchMasterKeys(ctx context.Context) error {
	for { // ends with ctx
		problem := n.masterKeyProblem()
		if was := n.keys.problem.Swap(&problem); problem != "" && (was == nil || *was != problem) {
			n.log.Warn("master key is not usable", "error", problem)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-beat.Next(time.Second):
		}
	}
}

func (n *Node) masterKeyProblem() string {
	if n.keys.source.File != "" {
		if err := n.keys.Load(n.keys.source); err != nil {
			return fmt.Sprintf("master-key cannot be read, and the node keeps its keys only until it restarts: %s", err)
		}
	}
	if err := n.traffic.certificates.publish(); err != nil {
		return err.Error()
	}
	for s := range n.cluster.View().Secrets("") {
		if err := n.keys.Check(s.KeyID); err != nil { // every viewer sees this, so it does not name the secret
			return fmt.Sprintf("a secret cannot be opened: %s", err)
		}
	}
	if ssh := n.cluster.View().Cluster().GetSSHKey(); ssh != nil && n.keys.Check(ssh.KeyID) != nil {
		return fmt.Sprintf("the SSH key for hosts cannot be opened: %s", n.keys.Check(ssh.KeyID))
	}
	ids := n.keys.IDs()
	for t := range n.cluster.View().Tokens() {
		if t.AccessKeyID != "" && !slices.Contains(ids, t.MasterKeyID) && !t.HasExpired(n.cluster.Now()) {
			return fmt.Sprintf("an access key is refused: it was created with master key %s, which the node's master-key lacks; "+
				"see asctl access-key list", t.MasterKeyID)
		}
	}
	return ""
}

// conditions returns the problem of the last check.
func (k *masterKeys) conditions() []autoscaling.Condition {
	if problem := k.problem.Load(); problem != nil && *problem != "" {
		return []autoscaling.Condition{{Type: cluster.ConditionMasterKey, Reason: "NOT_USABLE", Message: note.Text(*problem)}}
	}
	return nil
}

// secretsOf returns the current secrets of an instance, if this node can open them.
func (n *Node) secretsOf(instance string) map[string]providers.Secret {
	v := n.cluster.View()
	i := v.FindInstance(autoscaling.InstanceID(instance))
	if i == nil {
		return nil
	}
	secrets, _ := plan.Secrets(v.Reader, i, n.keys.Open)
	return secrets
}
