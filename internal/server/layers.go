package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"path/filepath"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/layers"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// newLayerKeeper is called before the cluster's node is built, which it needs only while it runs.
func (n *Node) newLayerKeeper() *layers.Keeper {
	directory := filepath.Join(cmp.Or(n.config.DataDir, os.TempDir()), "layers")
	if n.config.DataDir == "" {
		directory += "-" + rand.Text()
	}
	return layers.New(layers.Config{
		Node: n.config.NodeID, Directory: directory, IsCurrent: n.hasCurrentState, Logger: n.log.Named("layers"),
		State: func() fsm.View { return n.cluster.View() },
		Dial:  func(ctx context.Context, node string) (net.Conn, error) { return n.cluster.DialFiles(ctx, node) },
		Peers: func() (peers []layers.Peer) {
			for _, m := range n.cluster.OtherMembers() {
				peers = append(peers, layers.Peer(m))
			}
			return peers
		},
	})
}

// removeTemporaryLayers removes those of a node whose state was in memory.
func (n *Node) removeTemporaryLayers() error {
	if n.config.DataDir != "" {
		return nil
	}
	return os.RemoveAll(n.layers.Directory)
}

// pushedImage implements providers.Dependencies.PushedImage.
func (n *Node) pushedImage(reference string) *providers.PushedImage {
	name, _ := autoscaling.ParseImageName(reference)
	i := n.cluster.View().PushedImage(name.Namespace, name.ID())
	if i == nil {
		return nil
	}
	return &providers.PushedImage{PushedImage: i, Open: imageOpener(i, n.layers.Open), Peek: imageOpener(i, n.layers.Peek)}
}

// imageOpener gives the files and the errors of a keeper the types that providers know.
func imageOpener(
	i *autoscaling.PushedImage, open func(context.Context, *autoscaling.PushedImage, string) (*layers.File, error),
) providers.ImageOpener {
	return func(ctx context.Context, digest string) (*providers.ImageFile, error) {
		f, err := open(ctx, i, digest)
		if errors.Is(err, layers.ErrLost) {
			return nil, providers.ErrLayerLost
		}
		if err != nil {
			return nil, err
		}
		return &providers.ImageFile{ReadCloser: f, Digest: f.Digest, Size: f.Size}, nil
	}
}
