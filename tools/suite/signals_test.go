package main

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
)

func TestASignalStopsTheStepsUnlessItIsAHangupUnderNohup(t *testing.T) {
	if os.Getenv("SUITE_AS_MAIN") != "" {
		os.Args = words("suite install test")
		main()
		return
	}
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGINT, syscall.SIGHUP) // or a test in the background would hand them down as ignored
	defer signal.Stop(caught)
	self, err := os.Executable()
	must(t, err)
	enter(t, module(t, nil))
	for _, c := range []struct{ wrapper, script, end string }{
		{"nohup", "kill -HUP $PPID; exec sleep 0.3", "<nil>"},
		{"env", "kill -HUP $PPID; exec sleep 20", "exit status 1"},
		{"env", "kill -PIPE $PPID; exec sleep 20", "exit status 1"},
		{"env", "kill -INT $PPID; exec sleep 20", "signal: interrupt"},
	} {
		must(t, os.WriteFile(installer, []byte("#!/bin/sh\n"+c.script), 0o755))
		command := exec.Command(c.wrapper, self, "-test.run", t.Name())
		command.Env = append(os.Environ(), "SUITE_AS_MAIN=1")
		if end := fmt.Sprint(command.Run()); end != c.end {
			t.Errorf("%s, %s: got %s, want %s", c.wrapper, c.script, end, c.end)
		}
	}
}
