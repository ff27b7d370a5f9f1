package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

const (
	taskProject = "name: shop\nvolumes: {rows: }\nservices:\n"
	taskService = "  migrate: {image: 'app:${TAG}', x-as: {once: true}}\n"
	taskStore   = "  store: {image: 'store:1', expose: [5432], volumes: [rows:/data], networks: {default: {aliases: [sql]}}}\n"
)

var nextStore = strings.Replace(taskStore, "store:1", "store:2", 1)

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

func TestOrphansStayWhileOneHasAProtectedTask(t *testing.T) {
	t.Parallel()
	const web = "  web: {image: web}\n"
	p := pipelineOf(t, taskProject+web+taskStore+"  worker: {image: app}\n")
	worker := strings.TrimSpace(p.must("instance list worker -n shop -o name", "1"))
	p.must("instance protect --for 1h "+worker, "1")
	p.file = taskProject + web
	for _, flags := range []string{"--dry-run", "--wait"} {
		code, output := p.asctl(t.Context(), "apply -f - --remove-orphans "+flags, "1", func(string) {})
		if code == 0 || !strings.Contains(output, "service worker stays, since instance") {
			t.Fatalf("with %s, exit code %d:\n%s", flags, code, output)
		}
	}
	p.must("group get store -n shop", "1")
	p.must("instance unprotect "+worker, "1")
	p.must("instance protect "+worker, "1") // without an expiry, it is no task
	if output := p.must("apply -f - --remove-orphans", "1"); !strings.Contains(output, "group/worker deleted") {
		t.Errorf("the worker stays:\n%s", output)
	}
}

func TestAnOrphanStaysForATaskThatBeginsAfterTheCheck(t *testing.T) {
	t.Parallel()
	const web = "  web: {image: web}\n"
	p := pipelineOf(t, taskProject+web+"  worker: {image: app}\n")
	worker := strings.TrimSpace(p.must("instance list worker -n shop -o name", "1"))
	p.must("rule create worker/office -n shop --cron @yearly --duration 1m --capacity 1", "1")
	p.file = taskProject + web
	code, output := p.asctl(t.Context(), "apply -f - --remove-orphans", "1", func(line string) {
		if strings.Contains(line, "deleting service worker also deletes") { // the rule is named between check and deletion
			p.must("instance protect --for 1h "+worker, "1")
		}
	})
	checkCode, checkOutput := p.asctl(t.Context(), "apply -f - --remove-orphans", "1", func(string) {})
	_, advice, hasAdvice := strings.Cut(checkOutput, "service worker stays, since instance")
	if code != 4 || checkCode != 4 || !hasAdvice || !strings.HasSuffix(output, advice) {
		t.Errorf("the server's refusal, exit code %d:\n%s\nasctl's own, exit code %d:\n%s", code, output, checkCode, checkOutput)
	}
	if activities := p.must("activity list worker -n shop", "1"); !strings.Contains(activities, "REJECTED") {
		t.Errorf("the server has recorded no refusal:\n%s", activities)
	}
}

func TestGroupDeleteCanHonourAProtectedTask(t *testing.T) {
	t.Parallel()
	const remove = "group delete worker -n shop --force --yes --unless-protected-task"
	p := pipelineOf(t, taskProject+"  worker: {image: app}\n")
	worker := strings.TrimSpace(p.must("instance list worker -n shop -o name", "1"))
	p.must("instance protect --for 1h "+worker, "1")
	if code, output := p.asctl(t.Context(), remove, "1", func(string) {}); code != 4 || !strings.Contains(output, "has a protected task") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
	p.must("instance unprotect "+worker, "1")
	p.must(remove, "1")
}

func TestARenamedStoreStaysForAProtectedOrphanUntilTheAdviceIsFollowed(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, taskProject+taskStore+"  worker: {image: app}\n")
	worker := strings.TrimSpace(p.must("instance list worker -n shop -o name", "1"))
	p.must("instance protect --for 1h "+worker, "1")
	p.file = strings.NewReplacer("store:", "tables:", "worker:", "mailer:").Replace(p.file)
	_, output := p.asctl(t.Context(), "apply -f - --remove-orphans", "1", func(string) {})
	p.must("group get store -n shop", "1")
	_, advice, _ := strings.Cut(output, "has a protected task: run asctl ")
	advice, _, _ = strings.Cut(advice, ",")
	p.must(advice, "1")
	p.must("instance unprotect "+worker, "1")
	if output := p.must("apply -f - --remove-orphans --wait", "1"); !strings.Contains(output, "tables: ready") {
		t.Errorf("the rename does not go on:\n%s", output)
	}
}

func TestAJobIsSparedWhereverTheFilesPutItsTask(t *testing.T) {
	const (
		plain     = "  old: {image: 'app:${TAG}'}\n"
		once      = "  old: {image: 'app:${TAG}', x-as: {once: true}}\n"
		preDeploy = "  old: {image: 'app:${TAG}', x-as: {group: {rollout: {preDeploy: {command: [migrate]}}}}}\n"
	)
	chain := taskService + strings.Replace(once, "x-as:", "depends_on: {migrate: {condition: service_completed_successfully}}, x-as:", 1)
	pooled := strings.Replace(once, "x-as:", "depends_on: [pooler], x-as:", 1) + "  pooler: {image: 'pooler:1'}\n"
	for name, releases := range map[string][]string{
		"a dropped depends_on":  {pooled, pooled, once + "  pooler: {image: 'pooler:2'}\n"},
		"a reverted rename":     {taskService, once, taskService},
		"from preDeploy":        {preDeploy, preDeploy, plain + taskService},
		"behind another task":   {chain, chain, chain},
		"a preDeploy that went": {plain + taskStore, preDeploy + taskStore, plain + taskStore, plain + nextStore},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := pipelineOf(t, taskProject+releases[0])
			p.faults["old"] = "linger"
			last := len(releases) - 1
			for _, services := range releases[1:last] {
				p.file = taskProject + services
				p.must("apply -f -", "2")
			}
			p.file = taskProject + releases[last]
			code, output := p.asctl(t.Context(), "apply -f - --timeout 30s", "3", func(string) {})
			if code != 124 || !strings.Contains(output, "is unchanged after 30s: waiting for a job of service old") {
				t.Errorf("exit code %d:\n%s", code, output)
			}
		})
	}
}

func TestATaskWithoutDependsOnFollowsTheRenameOfItsStore(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, taskProject+taskService+taskStore)
	p.file = strings.Replace(p.file, "store:", "tables:", 1)
	output := p.must("apply -f - --wait --remove-orphans", "2")
	if _, later, _ := strings.Cut(output, "tables: ready"); !strings.Contains(later, "configuration/migrate updated") {
		t.Errorf("the task has not waited:\n%s", output)
	}
}

func TestAnOrphanStaysIfAnOptionalServiceFails(t *testing.T) {
	t.Parallel()
	const services = "  cache: {image: app}\n  web: {image: web, depends_on: {cache: {condition: service_started, required: false}}}\n"
	p := pipelineOf(t, taskProject+services)
	p.file = strings.ReplaceAll(p.file, "cache", "memo")
	p.faults["memo"] = "break"
	if output := p.must("apply -f - --remove-orphans", "1"); !strings.Contains(output, "service cache is not deleted") {
		t.Errorf("no warning:\n%s", output)
	}
	p.must("group get cache -n shop", "1")
}

func TestAHoldOutlastsAnOutage(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	task := strings.Replace(taskService, "x-as:", "depends_on: [store], x-as:", 1)
	p := pipelineOf(t, taskProject+task+taskStore)
	p.faults["migrate"] = "linger"
	p.must("apply -f -", "2")
	p.file = taskProject + task + nextStore
	code, output := p.interrupted(t.Context(), "job cancel", func() {
		p.faults["migrate"] = ""
		p.outageEnd.Store(p.Now.Load() + 1)
		_ = (*p.connection.Load()).Close()
	})
	if code != 0 {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}
