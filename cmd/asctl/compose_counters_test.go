package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestAQueueHasCountersIfItsLibraryAndTheClusterDo(t *testing.T) {
	const file = `
name: shop
services:
  jobs:
    image: 'app:${TAG}'
    command: %s
    environment: {REDIS_URL: 'redis://redis'}
    x-as: {group: {minSize: 1, maxSize: 4}, queue: %s}
  redis:
    image: redis
`
	for _, c := range []struct {
		level                int32
		command, queue, want string
	}{
		{7, "rq worker c b", "{names: [a, b, c]}", "HSUM rq:workers:b failed_job_count of " +
			"HSUM rq:workers:b failed_job_count + HSUM rq:workers:b successful_job_count"},
		{7, "sidekiq -q a", "{}", "GET stat:failed of GET stat:processed"},
		{7, "celery worker -Q a -c 1", "{}", "of"},
		{6, "sidekiq -q a", "{}", "of"},
	} {
		p := pipelineAtLevel(t, c.level, fmt.Sprintf(file, c.command, c.queue))
		got := p.must(`rule get jobs/queue -n shop --jq .load|[.failed,"of",.ended]|join("\u0020")`, "1")
		if strings.TrimSpace(got) != c.want {
			t.Errorf("%s at level %d: got %q, want %q", c.command, c.level, got, c.want)
		}
		p.must("diff -f -", "1")
	}
}
