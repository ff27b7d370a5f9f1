package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	gracePeriod = 300 * time.Millisecond
	actAsKeeper()
	m.Run()
}

func TestAStepEndsItsOwnDaemonsAndNoOthers(t *testing.T) {
	const daemon = `setsid sh -c 'trap "" INT TERM; sleep 30 & echo $! >pid; wait' >/dev/null 2>&1 &
		until [ -s pid ]; do sleep 0.01; done; `
	stranger := exec.Command("sleep", "300")
	must(t, stranger.Start())
	for end, verdict := range map[string]string{
		"true":                               "passed",
		"exit 3":                             "FAILED",
		"kill -KILL $$":                      "FAILED",
		"echo Ctrl-C; sleep 30":              "FAILED",
		"trap '' INT; echo Ctrl-C; sleep 30": "FAILED",
	} {
		t.Chdir(t.TempDir())
		ctx, cancel := context.WithCancel(t.Context())
		r := runner{out: interrupter(cancel)}
		result := r.runPart(ctx, partOf("a", step{command: []string{"sh", "-c", daemon + end}})).total()
		if result.verdict() != verdict || result.Time >= 30*time.Second {
			t.Errorf("%s: got %+v, want %s at once", end, result, verdict)
		}
		pid, err := os.ReadFile("pid")
		must(t, err)
		if _, err := os.Stat("/proc/" + strings.TrimSpace(string(pid))); err == nil {
			t.Errorf("%s: the daemon's child is left", end)
		}
	}
	must(t, stranger.Process.Signal(syscall.SIGUSR1))
	want(t, fmt.Sprint(stranger.Wait()), "user defined signal 1")
}
