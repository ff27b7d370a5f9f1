package process

import (
	"errors"
	"io"
	"os"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

func TestJobContract(t *testing.T) {
	contracttest.Jobs(t, func(t *testing.T) contracttest.ComputeFixture {
		directory := newDirectory(t)
		reopen := func() providers.Compute { return newNode(t, directory) }
		return contracttest.ComputeFixture{Provider: reopen(), Spec: sleeper, Reopen: reopen}
	}, func(name, n string) []string { return []string{"sh", "-c", name + " " + n} })
}

func TestJobOutlivesItsNode(t *testing.T) {
	directory, leader := newDirectory(t), providers.Fence{Cluster: "c", Incarnation: "first", Epoch: 1}
	first, second := newNode(t, directory), newNode(t, directory)
	spec := specOf(testInstance, "sh", "-c", `printf 'a\0%s ' $BIND; until [ -e go ]; do sleep 0.01; done
		if [ $(id -u) != 0 ]; then echo user; fi; exit 9`)
	spec.Job, spec.Config = &providers.JobSpec{}, []byte(`{"port": "dynamic", "expand": true}`)
	spec.Env = map[string]string{"BIND": ":${PORT}"}
	if os.Geteuid() == 0 {
		first.runAs = &account{UID: 65534, GID: 65534}
	}
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(first.Ensure(t.Context(), leader, spec))
	check(first.Start(t.Context(), leader, "", testInstance))
	check(nil, first.Close())
	log, err := second.ReadLog(t.Context(), "", testInstance, providers.LogOptions{Tail: -1, Follow: true})
	check(nil, err)
	defer log.Close()
	check(nil, os.WriteFile(second.paths.instance(testInstance, workFile, "go"), nil, 0o600))
	if got, err := io.ReadAll(log); err != nil || string(got) != "a\x00:0 user\n" {
		t.Errorf("output %q, %v", got, err)
	}
	check(nil, second.Stop(t.Context(), leader, "", testInstance, 0))
	if m, err := second.Start(t.Context(), leader, "", testInstance); err != nil || m.Exit.Code != 9 {
		t.Errorf("ended as %+v, %v", m, err)
	}
}

func TestAFailedJobQuotesItsLastLine(t *testing.T) {
	for code, want := range map[string]string{"0": "exit status 0", "3": `exit status 3; last output: "no database"`} {
		directory := newDirectory(t)
		p := newNode(t, directory)
		spec := specOf(testInstance, "sh", "-c", "echo no database; exit "+code)
		spec.Job = &providers.JobSpec{}
		mustRun(t, p, spec)
		waitUntil(t, "its end", func() bool { return mustList(t, p)[0].State == providers.MachineStopped })
		for _, node := range []*Provider{p, newNode(t, directory)} {
			if got := mustList(t, node)[0].Message; got != want {
				t.Errorf("message %q, want %q", got, want)
			}
		}
	}
}

func TestExitOfASingleUseInstanceOutlivesItsNode(t *testing.T) {
	for code, want := range map[string]string{"0": "exit status 0", "3": `exit status 3; last output: "ended"`} {
		directory := newDirectory(t)
		first := newNode(t, directory)
		second := newNode(t, directory)
		spec := specOf(testInstance, "sh", "-c", "trap 'echo ended; exit "+code+"' TERM; touch ready; while :; do sleep 0.01; done")
		spec.SingleUse = true
		if code == "0" { // timeout leaves the process group
			spec.Command = append([]string{"timeout", "1h"}, spec.Command...)
		}
		mustRun(t, first, spec)
		waitUntil(t, "its trap", func() bool {
			_, err := os.Stat(first.paths.instance(testInstance, workFile, "ready"))
			return err == nil
		})
		if err := errors.Join(first.Close(), second.Signal(t.Context(), fenceOf(1), "", testInstance)); err != nil {
			t.Fatal(err)
		}
		waitUntil(t, "its end", func() bool { return mustList(t, second)[0].State == providers.MachineStopped })
		if m := mustList(t, second)[0]; !m.Exit.Known || m.Message != want {
			t.Errorf("ended as %+v with %q, want %q", m.Exit, m.Message, want)
		}
	}
}
