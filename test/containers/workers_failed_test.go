package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// breakages make each task of a library fail, although its worker starts and answers.
var breakages = map[string]struct{ file, before, line string }{
	"rq":      {"app/work.py", "import os\n", "import no_such_module\n"},
	"sidekiq": {"app/with_sidekiq.rb", `    raise "the first`, "    require \"no_such_file\"\n"},
}

func TestAWorkerThatFailsItsTasksIsRolledBack(t *testing.T) {
	tier.Soak(t, "projects")
	load := workload{extension: "{queue: {period: 2s, scaleInWindow: 2s, idleAfter: 5s}, group: {minSize: 0, maxSize: 2}}"}
	w := startWorkerHosts(t)
	var projects []*workerProject
	for _, library := range queueLibraries {
		if _, hasCounters := breakages[library.name]; hasCounters {
			projects = append(projects, &workerProject{composeProject: composeProject{dir: t.TempDir()}, queueLibrary: library, workload: load})
		}
	}
	sideBySide(w, projects, "start", (*workerProject).start)
	sideBySide(w, projects, "deploy", func(p *workerProject) {
		var tasks []string
		for n := range 200 {
			tasks = append(tasks, fmt.Sprintf("short-%d:2:0", n))
		}
		p.enqueue(tasks...)
		p.sent = nil // most will fail
		p.awaitNoted("done", []string{"short-10"})

		b := breakages[p.name]
		program, err := os.ReadFile(filepath.Join(p.dir, b.file))
		p.must(err)
		p.writeFile(b.file, strings.Replace(string(program), b.before, b.line+b.before, 1))
		start := time.Now()
		p.want(1, "tasks of new instances failed, against", "apply", "--wait")
		took := time.Since(start)
		p.Logf("after %s: %s", took, p.asctl("group", "get", "jobs", "-n", p.name, "--jq", ".refresh | [.state, .message]"))
		p.awaitOutput("ROLLED_BACK", "group", "get", "jobs", "-n", p.name, "--jq", ".refresh.state")
		p.must(p.redis.Close())
	})
}
