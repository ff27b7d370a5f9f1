package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestAQueueHasCountersIfItsLibraryDoes(t *testing.T) {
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
		command, queue, want string
	}{
		{"rq worker c b", "{names: [a, b, c]}", "HSUM rq:workers:b failed_job_count of " +
			"HSUM rq:workers:b failed_job_count + HSUM rq:workers:b successful_job_count"},
		{"sidekiq -q a", "{}", "GET stat:failed of GET stat:processed"},
		{"celery worker -Q a -c 1", "{}", "of"},
	} {
		p := pipelineOf(t, fmt.Sprintf(file, c.command, c.queue))
		got := p.must(`rule get jobs/queue -n shop --jq .load|[.failed,"of",.ended]|join("\u0020")`, "1")
		if strings.TrimSpace(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.command, got, c.want)
		}
		p.must("diff -f -", "1")
	}
}
