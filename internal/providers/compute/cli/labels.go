package cli

import (
	"context"

	"github.com/asctl/as/internal/providers/compute/cloud"
)

// Relabel implements cloud.Platform. Some programs change only one label per run, so a change can stop halfway. The old
// cluster label is removed first and the new one is added last, so that a half-labelled server belongs to no cluster.
func (p *Platform) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	removedCluster, removed := ownLabelsMissingFrom(labels, s.Labels)
	addedCluster, added := ownLabelsMissingFrom(s.Labels, labels)
	for _, step := range []struct {
		command string
		labels  map[string]any
	}{{"unlabel", removedCluster}, {"unlabel", removed}, {"label", added}, {"label", addedCluster}} {
		if len(step.labels) == 0 {
			continue
		}
		if err := p.changeServer(ctx, step.command, variables{"$id": s.ID, "$labels": step.labels}); err != nil {
			return err
		}
	}
	return nil
}

// ownLabelsMissingFrom returns the labels of AS that base lacks or has with another value: the cluster label, and the rest.
func ownLabelsMissingFrom(base, labels map[string]string) (cluster, others map[string]any) {
	cluster = map[string]any{}
	others = map[string]any{}
	for key, value := range labels {
		present, has := base[key]
		switch {
		case !cloud.IsOwnLabel(key), has && present == value:
		case key == cloud.ClusterLabel:
			cluster[key] = value
		default:
			others[key] = value
		}
	}
	return cluster, others
}
