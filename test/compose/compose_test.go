package compose

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/tier"
)

func TestMain(m *testing.M) {
	hosttest.EnterOwnNetwork()
	m.Run()
}

// wrongKeys are the facts that testdata/wrong/mistakes.yaml changes. Only asctl reads that file, so its result is what a
// wrong translation would be.
var wrongKeys = []string{
	"command", "cpus", "entrypoint", "environment ADDED", "environment MODE", "file /etc/app.conf", "healthcheck test",
	"image", "mem_limit", "mount /data", "process", "stop_grace_period", "stop_signal", "user", "working_dir",
}

func TestASCreatesTheContainersOfCompose(t *testing.T) {
	tier.Soak(t, "compose-files", "containerd")
	files := filesToCheck(t)
	w := start(t)
	projects := make([]*project, len(files))
	for n, file := range files {
		projects[n] = w.newProject(file)
	}
	wrong := w.newProject("testdata/wrong/app.yaml")
	all := append([]*project{wrong}, projects...)

	forEach(t, "prepare", all, (*project).prepare)
	w.createImages(all)
	wrong.flags = []string{"-f", absolute(t, "testdata/wrong/mistakes.yaml")}
	w.must(w.docker("create", "--name", "copy", "right:1"))
	w.must(w.docker("commit", "copy", "wrong:1"))
	forEach(t, "compare", all, (*project).compare)

	if got := keysOf(wrong.differences); !slices.Equal(got, wrongKeys) {
		t.Errorf("a wrong translation differs in %q, want %q\n%s", got, wrongKeys, wrong.output)
	}
	report(t, projects)
}

func filesToCheck(t *testing.T) []string {
	directory := cmp.Or(os.Getenv("COMPOSE_FILES"), "testdata/files")
	files, err := filepath.Glob(filepath.Join(directory, "*.y*ml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no file NAME.yaml: %v", directory, err)
	}
	return files
}

// forEach runs a step for the projects in parallel, and returns when all are done. It omits those that have a result.
func forEach(t *testing.T, step string, projects []*project, run func(*project)) {
	t.Run(step, func(t *testing.T) {
		for _, p := range projects {
			if p.result != "" {
				continue
			}
			t.Run(p.name, func(t *testing.T) {
				t.Parallel()
				p.T = t
				t.Cleanup(func() {
					if t.Failed() {
						p.result = failed
					}
				})
				run(p)
			})
		}
	})
}

// report prints a line for each project, and fails for each difference that asctl has not announced.
func report(t *testing.T, projects []*project) {
	count := 0
	for _, p := range projects {
		var announced []difference
		for _, d := range p.differences {
			if d.isAnnouncedIn(p.output) {
				announced = append(announced, d)
				continue
			}
			t.Errorf("%s: %s", p.name, d)
			p.result = differs
		}
		if p.result == differs {
			t.Logf("%s: asctl has printed:\n%s", p.name, p.output)
		}
		if p.result == converted {
			count++
		}
		fmt.Printf("%-30s %-10s %s\n", p.name, cmp.Or(p.result, "not run"), p.details(announced))
	}
	fmt.Printf("%d of %d files convert\n", count, len(projects))
	if least := atLeast(t, len(projects)); count < least {
		t.Errorf("at least %d files must convert", least)
	}
}

// atLeast returns how many files must convert: by default all of the test's own, and one of another directory.
func atLeast(t *testing.T, files int) int {
	if os.Getenv("COMPOSE_FILES") == "" {
		return files
	}
	least, err := strconv.Atoi(cmp.Or(os.Getenv("COMPOSE_AT_LEAST"), "1"))
	if err != nil {
		t.Fatalf("COMPOSE_AT_LEAST: %v", err)
	}
	return least
}

func (p *project) details(announced []difference) string {
	if p.result == refused {
		return strings.ReplaceAll(strings.TrimSpace(p.output), "\n", "\n    ")
	}
	var parts []string
	if len(p.remedies) > 0 {
		parts = append(parts, "with "+strings.Join(slices.Compact(slices.Sorted(slices.Values(p.remedies))), ", "))
	}
	if len(announced) > 0 {
		parts = append(parts, "announced: "+strings.Join(keysOf(announced), ", "))
	}
	return strings.Join(parts, "; ")
}

func absolute(t *testing.T, name string) string {
	path, err := filepath.Abs(name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}
