package server

import (
	"net"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
)

func TestAPortIsTriedOnceAfterEachRestart(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var checker portChecker
	isClosed := func(machine string, uptime time.Duration) bool {
		return len(checker.closedPorts(t.Context(), &explain.Recheck{
			Ports:   []explain.ServedPort{{Machine: machine, Address: listener.Addr().String(), ServedFor: 20 * time.Minute}},
			Glances: map[string]autoscaling.Glance{machine: {Uptime: uptime}},
		})) > 0
	}
	if isClosed("a", 10*time.Minute) {
		t.Error("an open port counts as closed")
	}
	_ = listener.Close()
	if isClosed("a", 10*time.Minute) || isClosed("b", 30*time.Minute) {
		t.Error("a port was tried although it had been open since the machine's start")
	}
	if !isClosed("a", time.Millisecond) || !isClosed("b", 10*time.Minute) {
		t.Error("a port that is closed after a restart counts as open")
	}
}
