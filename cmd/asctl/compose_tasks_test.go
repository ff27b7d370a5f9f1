package main

import (
	"strings"
	"testing"
)

const (
	taskProject = "name: shop\nvolumes: {rows: }\nservices:\n"
	taskService = "  migrate: {image: 'app:${TAG}', x-as: {once: true}}\n"
	taskStore   = "  store: {image: 'store:1', expose: [5432], volumes: [rows:/data], networks: {default: {aliases: [sql]}}}\n"
)

// wantHeld applies the services, and checks that a job keeps the store as it is.
func (p *pipeline) wantHeld(services, tag string) (output string) {
	p.t.Helper()
	p.file = taskProject + services
	code, output := p.asctl(p.t.Context(), "apply -f - --remove-orphans --timeout 3m", tag, func(string) {})
	if code != 124 || !strings.Contains(output, "service store is unchanged") || !strings.Contains(output, "job cancel migrate/j-") {
		p.t.Fatalf("exit code %d:\n%s", code, output)
	}
	return output
}

func TestNoChangeTakesTheStoreFromARunningTask(t *testing.T) {
	with := func(keys string) string { return strings.Replace(taskStore, "expose:", keys+", expose:", 1) }
	withoutAlias := strings.Replace(taskStore, "[sql]", "[]", 1)
	for name, store := range map[string]string{
		"a setting":       with("stop_grace_period: 77s"),
		"no replicas":     with("deploy: {replicas: 0}"),
		"a dropped alias": withoutAlias,
		"a moved alias":   withoutAlias + "  sql: {image: proxy, expose: [5432]}\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := pipelineOf(t, taskProject+taskService+taskStore)
			p.faults["migrate"] = "linger"
			p.must("apply -f -", "2")
			p.wantHeld(taskService+store, "2")
		})
	}
}

func TestAnApplySparesItsOwnTaskAndGoesOnMeanwhile(t *testing.T) {
	t.Parallel()
	services := taskService + strings.Replace(taskStore, "store:1", "app:${TAG}", 1)
	p := pipelineOf(t, taskProject+services)
	p.faults["migrate"] = "linger"
	if output := p.wantHeld(services+"  web: {image: web}\n", "2"); !strings.Contains(output, "group/web created") {
		t.Errorf("a service that the task may wait for was held too:\n%s", output)
	}
}

func TestATaskWithoutDependsOnFollowsTheRestartOfItsStore(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, taskProject+taskService+strings.Replace(taskStore, "store:1", "store:${TAG}", 1))
	output := p.must("apply -f - --wait", "2")
	if _, later, _ := strings.Cut(output, "store: ready"); !strings.Contains(later, "configuration/migrate updated") {
		t.Errorf("the task has not waited:\n%s", output)
	}
}

func TestOrphansOutlastEachOthersJobsAndReadinessIsCheckedAfterwards(t *testing.T) {
	t.Parallel()
	const web = "  web: {image: web}\n"
	p := pipelineOf(t, taskProject+web+taskStore+"  worker: {image: app}\n")
	p.faults["worker"] = "linger"
	p.must("job run worker -n shop --detach -- report", "1")
	p.file = taskProject + web
	code, output := p.asctl(t.Context(), "apply -f - --remove-orphans --wait", "1", func(line string) {
		if strings.Contains(line, "job cancel") {
			p.must("group get store -n shop", "1")
			p.must("configuration update web -n shop --image other", "1")
			p.faults["worker"] = ""
		}
	})
	if code != 1 || !strings.Contains(output, "superseded") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}
