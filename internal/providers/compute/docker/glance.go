package docker

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// youngStatus matches the status of a container in its first hour. A listing has no other time of the last start.
var youngStatus = regexp.MustCompile(`^Up (Less than a|About a|\d+) (second|minute)`)

// Glance returns how the containers are, by id. Unlike List, it makes one request, and changes nothing.
func (p *Provider) Glance(ctx context.Context, host string, ids []string) (map[string]autoscaling.Glance, error) {
	return call(p, host, func(e *engine) (map[string]autoscaling.Glance, error) {
		listed, err := e.client().ContainerList(ctx, client.ContainerListOptions{Filters: client.Filters{}.Add("id", ids...)})
		if err != nil {
			return nil, e.failed(err, "list containers")
		}
		glances := map[string]autoscaling.Glance{}
		for _, id := range ids {
			glances[id] = autoscaling.Glance{IsDown: true}
		}
		for _, c := range listed.Items {
			glances[c.ID] = glanceAt(c)
		}
		return glances, nil
	})
}

func glanceAt(c container.Summary) autoscaling.Glance {
	check := listedCheck(c)
	return autoscaling.Glance{
		IsDown:      c.State != container.StateRunning,
		AwaitsCheck: check == providers.CheckStarting || check == providers.CheckFailing,
		PassesCheck: check == providers.CheckPassing,
		Uptime:      listedUptime(c.Status),
	}
}

// listedUptime returns the least uptime that has this status, or 0 after the first hour.
func listedUptime(status string) time.Duration {
	match := youngStatus.FindStringSubmatch(status)
	switch {
	case match == nil:
		return 0
	case match[1] == "Less than a":
		return time.Nanosecond
	case match[1] == "About a":
		return time.Minute
	}
	uptime, _ := time.ParseDuration(match[1] + match[2][:1]) // such as 5s or 5m
	return uptime
}

// NamesWithoutRelay returns those of the namespace's service names whose relays do not run on the host.
func (p *Provider) NamesWithoutRelay(ctx context.Context, host, cluster, namespace string, names []string) ([]string, error) {
	return call(p, host, func(e *engine) ([]string, error) {
		v, err := e.viewNames(ctx, scope{cluster, namespace})
		hasRelay := func(name string) bool { return relay{scope: v.scope, name: name, container: v.relay(name)}.runs() }
		return slices.DeleteFunc(slices.Clone(names), hasRelay), err
	})
}
