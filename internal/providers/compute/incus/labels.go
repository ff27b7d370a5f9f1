package incus

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// labels returns those of the instance, without the ones of the service that it has from another instance.
func (i instance) labels() map[string]string {
	labels := map[string]string{}
	for key, value := range i.Config {
		label, ok := strings.CutPrefix(key, labelPrefix)
		if ok && (i.isManaged() || !cloud.IsOwnLabel(label)) {
			labels[label] = value
		}
	}
	return labels
}

// Relabel changes only the keys of the service, and only if nobody has changed the instance since it was read.
func (p *platform) Relabel(ctx context.Context, s cloud.Server, labels map[string]string) error {
	var i instance
	path := "/instances/" + s.ID
	etag, err := p.callIf(ctx, "", http.MethodGet, path, nil, &i)
	if err != nil {
		return err
	}
	if !maps.Equal(i.labels(), s.Labels) {
		return &providers.Error{Class: providers.Throttled, Message: s.ID + " has just got other labels", RetryAfter: time.Second}
	}
	config := map[string]string{}
	for key := range i.Config {
		if label, ok := strings.CutPrefix(key, labelPrefix); ok && cloud.IsOwnLabel(label) {
			config[key] = "" // removes it
		}
	}
	for label, value := range labels {
		config[labelPrefix+label] = value
	}
	// The server clears the description unless the request repeats it.
	_, err = p.callIf(ctx, etag, http.MethodPatch, path, object{"config": config, "description": i.Description}, new(any))
	return err
}
