// Package cluster_test proves on real processes what the other tests prove in
// one: three asserver processes on loopback with disks of their own, real
// instances, real files and real sockets. Nodes die by kill -9.
package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/asctl/as/test/binaries"
)

// built is the directory of the programs.
var built string

func TestMain(m *testing.M) {
	var err error
	built, err = binaries.Build()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// serverFor returns asserver, with the race detector if the tests have it.
func serverFor(t *testing.T) string {
	if raceEnabled {
		return binaries.RacedServer(t)
	}
	return asserver()
}

func asserver() string { return filepath.Join(built, "asserver") }
func asctl() string    { return filepath.Join(built, "asctl") }
func webapp() string   { return filepath.Join(built, "webapp") }
func receiver() string { return filepath.Join(built, "receiver") }
