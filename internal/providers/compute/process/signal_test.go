package process

import (
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestSignalComesOnce(t *testing.T) {
	directory := newDirectory(t)
	p := newNode(t, directory)
	fixture := contracttest.ComputeFixture{
		Provider: p,
		Reopen:   func() providers.Compute { return newNode(t, directory) },
		Spec: func(instance string) providers.MachineSpec {
			return specOf(instance, "sh", "-c", `trap 'echo got a signal' TERM; echo got ready; while :; do sleep 0.01; done`)
		},
	}
	contracttest.SignalComesOnce(t, fixture, func(instance string) int {
		output, _ := os.ReadFile(p.paths.instance(instance, logFile))
		return strings.Count(string(output), "got") - 1
	})
}

func TestSignalSparesTheChildOfATask(t *testing.T) {
	const script = `trap 'echo signalled; touch over' TERM
		(touch ready; until [ -e over ]; do sleep 0.01; done; echo done) &
		wait
		wait`
	for _, kind := range []string{"plain", "single-use", "adopted"} {
		p := newNode(t, newDirectory(t))
		spec := specOf(testInstance, "sh", "-c", script)
		spec.SingleUse = kind != "plain"
		mustRun(t, p, spec)
		waitUntil(t, "its task", func() bool {
			_, err := os.Stat(p.paths.instance(testInstance, workFile, "ready"))
			return err == nil
		})
		instance := testInstance
		if kind == "adopted" {
			instance = "i-0000000000000000a"
			adoption := providers.AdoptSpec{Instance: instance, MachineID: mustList(t, p)[0].ID}
			if err := p.Release(t.Context(), fenceOf(1), "", testInstance); err != nil {
				t.Fatal(err)
			}
			if _, err := p.Adopt(t.Context(), fenceOf(1), adoption); err != nil {
				t.Fatal(err)
			}
		}
		if err := p.Signal(t.Context(), fenceOf(1), "", instance); err != nil {
			t.Fatal(err)
		}
		waitUntil(t, "its end", func() bool { return mustList(t, p)[0].State == providers.MachineStopped })
		if output, _ := os.ReadFile(p.paths.instance(testInstance, logFile)); string(output) != "signalled\ndone\n" {
			t.Errorf("%s: the output is %q", kind, output)
		}
	}
}

func TestSignalReachesAWorkerBehindItsLaunchers(t *testing.T) {
	const worker = `trap 'echo signalled; touch over' TERM
		(touch ready; until [ -e over ]; do sleep 0.01; done; echo done) &
		wait
		wait`
	for _, script := range []string{`sh -c "$0"; true`, `sh -c "$0" | cat`, `exec timeout 1h sh -c "$0"`} {
		for _, isSingleUse := range []bool{false, true} {
			p := newNode(t, newDirectory(t))
			spec := specOf(testInstance, "sh", "-c", script, worker)
			spec.SingleUse = isSingleUse
			mustRun(t, p, spec)
			waitUntil(t, "its task", func() bool {
				_, err := os.Stat(p.paths.instance(testInstance, workFile, "ready"))
				return err == nil
			})
			if err := p.Signal(t.Context(), fenceOf(1), "", testInstance); err != nil {
				t.Fatal(err)
			}
			waitUntil(t, "its end", func() bool { return mustList(t, p)[0].State == providers.MachineStopped })
			if output, _ := os.ReadFile(p.paths.instance(testInstance, logFile)); string(output) != "signalled\ndone\n" {
				t.Errorf("%s, single use %t: the output is %q", script, isSingleUse, output)
			}
		}
	}
}
