package main

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

const seedService = "  seed: {image: seed, depends_on: {migrate: {condition: service_completed_successfully}}, x-as: {once: true}}\n"

// replaceData does what the end of a restore does, or the start of a service on a new volume.
func (p *pipeline) replaceData() {
	p.Do(func(tx *fsm.Tx) error {
		lifecycle.UndoPreDeploys(tx, "shop", "")
		return nil
	})
}

// replacingDataAt applies the release, and replaces the data when that prints the text.
func (p *pipeline) replacingDataAt(text, flags, tag string) (code int, output string) {
	return p.asctl(p.t.Context(), "apply -f - "+flags, tag, func(line string) {
		if strings.Contains(line, text) {
			p.replaceData()
		}
	})
}

func TestAnApplyIsNotReadyWithATaskWhoseDataWasReplaced(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, taskProject+taskService+"  worker: {image: app}\n")
	p.file = taskProject + taskService
	if code, output := p.replacingDataAt("group/worker", "--wait --remove-orphans", "1"); !strings.Contains(output, "migrate: completed") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
	p.must("diff -f -", "1")
}

func TestTasksKeepTheirOrderOnDataThatIsReplacedDuringTheApply(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, taskProject+taskService+seedService)
	p.faults["migrate"] = "linger"
	code, output := p.replacingDataAt("configuration/migrate", "--timeout 1m", "1")
	if code != 124 || strings.Contains(output, "seed deployed again") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

func TestAPreDeployThatRunsAgainSparesARunningTask(t *testing.T) {
	store := strings.Replace(taskStore, "expose:", "x-as: {group: {rollout: {preDeploy: {command: [upgrade]}}}}, expose:", 1)
	for _, moment := range []string{"group/migrate", "group/web"} {
		t.Run(moment, func(t *testing.T) {
			t.Parallel()
			p := pipelineOf(t, taskProject+taskService+store+"  web: {image: web}\n")
			p.faults["migrate"] = "linger"
			code, output := p.replacingDataAt(moment, "--timeout 1m", "2")
			if code != 124 || strings.Contains(output, "store deployed again") {
				t.Errorf("exit code %d:\n%s", code, output)
			}
		})
	}
}
