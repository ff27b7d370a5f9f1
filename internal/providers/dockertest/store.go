package dockertest

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/moby/moby/client"
)

// UsesContainerdStore reports whether Docker Engines start with containerd's image store, as they do under
// tools/newest_docker.sh --containerd-store.
func UsesContainerdStore() bool { return os.Getenv("AS_IMAGE_STORE") == "containerd" }

// storeFlags returns the flags of dockerd that choose the image store.
func storeFlags() []string {
	if !UsesContainerdStore() {
		return nil
	}
	return []string{"--feature", "containerd-snapshotter=true"}
}

// checkStore returns an error if the engine should have containerd's image store, and has another.
func checkStore(ctx context.Context, engine *client.Client) error {
	if !UsesContainerdStore() {
		return nil
	}
	found, err := engine.Info(ctx, client.InfoOptions{})
	if err != nil {
		return fmt.Errorf("ask the engine for its image store: %w", err)
	}
	if !slices.Contains(found.Info.DriverStatus, [2]string{"driver-type", "io.containerd.snapshotter.v1"}) {
		return fmt.Errorf("AS_IMAGE_STORE asks for containerd's image store, but engine %s has the storage driver %s",
			found.Info.ServerVersion, found.Info.Driver)
	}
	return nil
}
