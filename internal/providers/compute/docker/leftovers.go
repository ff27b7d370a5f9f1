package docker

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// No call of any node still uses a temporary container or image of these ages.
const (
	probeLife  = 2 * time.Minute
	readerLife = graveLife
)

var (
	probeContainer  = regexp.MustCompile(`^/(` + probeName + `|` + meterName + `|` + portCheckName + `)$`)
	readerContainer = regexp.MustCompile(`^/` + readerPrefix + `[A-Z2-7]{26,}$`)
)

// sweepLeftovers removes the temporary containers and images that their calls could not remove: a slow engine completes
// a creation after its caller has given up, and a node may die. What fails is done by a later sweep.
func (e *engine) sweepLeftovers(ctx context.Context) {
	ctx, cancel := spareUpTo(ctx, probeRemoval)
	defer cancel()
	hostTime := time.Now().Add(time.Duration(e.clockAhead.Load()))
	filters := client.Filters{}.Add("name", probeName, meterName, portCheckName, readerPrefix)
	containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return
	}
	for _, c := range containers.Items {
		age := hostTime.Sub(time.Unix(c.Created, 0))
		isOldProbe := age > probeLife && slices.ContainsFunc(c.Names, probeContainer.MatchString)
		isOldReader := age > readerLife && slices.ContainsFunc(c.Names, readerContainer.MatchString)
		isOldCopier := age > copierLife && strings.HasPrefix(nameOf(c), copierPrefix)
		isLoader := strings.HasPrefix(nameOf(c), loaderPrefix)
		isIdleRestic := strings.HasPrefix(nameOf(c), resticPrefix) && slices.Contains(idleStates, c.State)
		isLoneLoader := isLoader && !slices.ContainsFunc(containers.Items, isRunningRestic)
		isUnused := isIdleRestic || isLoneLoader
		isAbandoned := isUnused && age > probeLife
		if isOldProbe || isOldReader || isOldCopier || isAbandoned || isOfEndedTrial(c, containers.Items) {
			_, _ = e.client().ContainerRemove(ctx, c.ID, e.leftoverRemoval(c))
		}
	}
	e.sweepMarks(ctx, hostTime)
	for _, name := range []string{probeName, meterName, portCheckName, checkImage, copierImage} {
		found, _ := e.findImage(ctx, name)
		if found == nil {
			continue
		}
		created, err := time.Parse(time.RFC3339Nano, found.Created)
		if err == nil && hostTime.Sub(created) > probeLife {
			_, _ = e.client().ImageRemove(ctx, name, client.ImageRemoveOptions{})
		}
	}
}

// RemoveReaders removes the readers of a cluster that leaves the host, and so sweeps it no more. A reader that is never
// started names no cluster, so all of those go, except for copiers, whose calls take long.
func (p *Provider) RemoveReaders(ctx context.Context, host, cluster string) error {
	return p.change(host, func(e *engine) error {
		filters := client.Filters{}.Add("name", readerPrefix)
		containers, err := e.client().ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
		if err != nil {
			return e.failed(err, "list containers")
		}
		for _, c := range containers.Items {
			isOwnCopier := strings.HasPrefix(nameOf(c), copierPrefix) && c.Labels[labelCluster] == cluster
			if isOwnCopier || slices.ContainsFunc(c.Names, readerContainer.MatchString) {
				err = errors.Join(err, e.removeContainer(ctx, c.ID, e.leftoverRemoval(c)))
			}
		}
		return err
	})
}

func (e *engine) leftoverRemoval(c container.Summary) client.ContainerRemoveOptions {
	return client.ContainerRemoveOptions{Force: true, RemoveVolumes: e.ownsUnnamedVolumes(nameOf(c)) || readsNamedVolume(c)}
}

// isRunningRestic reports whether the container shows that a call is under way. Each loader has such a one beside it.
func isRunningRestic(c container.Summary) bool {
	return strings.HasPrefix(nameOf(c), resticPrefix) && c.State == container.StateRunning
}

// isOfEndedTrial reports whether the container is a trial's loader whose restic has lost its lease.
func isOfEndedTrial(c container.Summary, all []container.Summary) bool {
	feedsIt := func(other container.Summary) bool {
		return isRunningRestic(other) && trialLoaderOf(nameOf(other)) == nameOf(c)
	}
	return strings.HasPrefix(nameOf(c), trialPrefix) && !slices.ContainsFunc(all, feedsIt)
}

// readsNamedVolume reports whether the container is a reader whose unnamed volumes are only those of its image.
func readsNamedVolume(c container.Summary) bool {
	return slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool {
		return m.Destination == readerPath && m.Name != "" && !isUnnamed(m.Name)
	})
}
