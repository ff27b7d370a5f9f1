package docker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// The loader is the container through which a host gets its table.
const (
	loaderOfTable = "as-private-ports"
	// labelTableProvider has the name of the provider that keeps the table, beside labelCluster.
	labelTableProvider = "as.private-ports.provider"
	// labelTableLoader identifies the image and the script with which the loader was created.
	labelTableLoader = "as.private-ports.loader"
)

const (
	nftPath = "/usr/sbin/nft"
	hostNft = "chroot /host " + nftPath
	// keepTableScript is process 1. It loads the file whenever the kernel lacks the chain that its first line names.
	keepTableScript = `trap exit TERM
while :; do
	if [ -e /table ] && read -r hash guard </table; then
		` + hostNft + ` list chain ` + tableName + ` "$guard" 2>/dev/null | grep -q refuse || ` + hostNft + ` -f - </table
	fi
	sleep 5 & wait
done`
	// loadTableScript saves and loads the lines in its arguments. On a full disk, the kernel still gets them.
	loadTableScript = `{ printf '%s\n' "$@" >/next.$$ && mv /next.$$ /table; } 2>/dev/null || rm -f /next.$$ /table
[ -x /host` + nftPath + ` ] || { echo missing; exit; }
printf '%s\n' "$@" | ` + hostNft + ` -f - && echo loaded`
)

// openPorts is an error that leaves a host's ports open.
type openPorts struct{ cause, advice string }

func (o openPorts) Error() string { return o.cause }

var errNoNft = openPorts{"it has no " + nftPath, "install the package nftables there"}

// ownsLoader reports whether a container with these labels is the loader of this provider in this cluster.
func (e *engine) ownsLoader(cluster string, labels map[string]string) bool {
	return labels[labelCluster] == cluster && labels[labelTableProvider] == e.node.Name
}

func (e *engine) loaderVersion() string { return shortHash(e.relayImage + keepTableScript) }

// runLoader returns when the loader runs. found is its container, or nil. The kernel keeps the table while that is
// replaced.
func (e *engine) runLoader(ctx context.Context, fence providers.Fence, found *container.Summary) error {
	isOwn := found != nil && e.ownsLoader(fence.Cluster, found.Labels)
	if found != nil && !isOwn {
		if err := e.claimLoader(ctx, fence, found); err != nil {
			return err
		}
	}
	isUsable := isOwn && found.Labels[labelTableLoader] == e.loaderVersion() && found.State != container.StatePaused
	if isUsable && found.State == container.StateRunning {
		return nil
	}
	if !isUsable {
		if err := e.replaceLoader(ctx, fence.Cluster, found); err != nil {
			return err
		}
	}
	if _, err := e.client().ContainerStart(ctx, loaderOfTable, client.ContainerStartOptions{}); err != nil {
		return e.startFailed(err, "container "+loaderOfTable)
	}
	return nil
}

// claimLoader returns an error unless the loader of another cluster or provider may be replaced.
func (e *engine) claimLoader(ctx context.Context, fence providers.Fence, loader *container.Summary) error {
	filters := client.Filters{}.Add("label", labelCluster)
	listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return e.failed(err, "list containers")
	}
	if isLoaderAbandoned(fence, loader, listed.Items) {
		return nil
	}
	return openPorts{
		"its container " + loaderOfTable + " belongs to another cluster or provider",
		"if that is gone, run `docker rm -f " + loaderOfTable + "` there",
	}
}

// isLoaderAbandoned reports whether the loader's table, which refuses the caller's relays, protects no container. That is
// so after a takeover, which changes the cluster's id. A host without containers goes only to an incarnation that is newer
// than its loader, so that two clusters do not take turns.
func isLoaderAbandoned(fence providers.Fence, loader *container.Summary, all []container.Summary) bool {
	hasContainers := func(cluster string) bool {
		return slices.ContainsFunc(all, func(c container.Summary) bool { return c.ID != loader.ID && c.Labels[labelCluster] == cluster })
	}
	owner := loader.Labels[labelCluster]
	if owner == fence.Cluster || hasContainers(owner) {
		return false
	}
	created := autoscaling.TimeOf(time.Unix(loader.Created+1, 0)) // the engine rounds it down
	return hasContainers(fence.Cluster) || autoscaling.UID(fence.Incarnation).BeganAfter(created)
}

func (e *engine) replaceLoader(ctx context.Context, cluster string, old *container.Summary) error {
	if _, err := e.provideTag(ctx, providers.MachineSpec{Image: e.relayImage}); err != nil {
		return fmt.Errorf("private ports need the provider's `relay-image`: %w", err)
	}
	if old != nil {
		if err := e.removeLoader(ctx, old.ID); err != nil {
			return err
		}
	}
	_, err := e.client().ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: loaderOfTable,
		Config: &container.Config{
			Image: e.relayImage, User: "0:0", Entrypoint: []string{"sh", "-c", keepTableScript}, StopSignal: "SIGTERM",
			Labels:      map[string]string{labelCluster: cluster, labelTableProvider: e.node.Name, labelTableLoader: e.loaderVersion()},
			Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
		},
		HostConfig: &container.HostConfig{
			NetworkMode: "host", UsernsMode: "host", SecurityOpt: []string{"label=disable"},
			CapDrop: []string{"ALL"}, CapAdd: []string{"NET_ADMIN", "SYS_CHROOT"},
			Mounts:        []mount.Mount{{Type: mount.TypeBind, Source: "/", Target: "/host", ReadOnly: true}},
			RestartPolicy: container.RestartPolicy{Name: container.RestartPolicyAlways},
			LogConfig:     container.LogConfig{Type: "none"},
		},
	})
	if err != nil {
		return e.failed(err, "create container %s from `relay-image`", loaderOfTable)
	}
	return nil
}

func (e *engine) removeLoader(ctx context.Context, id string) error {
	return e.removeContainer(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
}

// loadTable has a running loader execute the commands, and keep them for the next boot.
func (e *engine) loadTable(ctx context.Context, text string) error {
	result, complaint, err := e.runInRelay(ctx, loaderOfTable, loadTableScript, strings.Split(text, "\n")...)
	switch {
	case err != nil:
		return err
	case result == "loaded\n":
		return nil
	case result == "missing\n":
		return errNoNft
	}
	first, _, _ := strings.Cut(strings.TrimSpace(complaint), "\n")
	return openPorts{
		fmt.Sprintf("nft cannot load the table: %.200q", cmp.Or(first, "no output")),
		"the host needs Linux 5.10 or later with nftables, and an engine that runs as root",
	}
}
