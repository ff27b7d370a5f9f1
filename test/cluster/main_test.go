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
	"github.com/asctl/as/test/tier"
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

// racedServer returns asserver with the race detector, if the tests have it. The tests that ask for it keep most parts
// of a node busy between them.
func racedServer(t *testing.T) string {
	if raceEnabled {
		return binaries.RacedServer(t)
	}
	return asserver()
}

// serverFor returns the binary of the other tests. The race detector makes nodes many times slower, so only soak gives
// it to them.
func serverFor(t *testing.T) string {
	if isSoak() {
		return racedServer(t)
	}
	return asserver()
}

func isSoak() bool {
	return tier.In("crashes") || tier.In("raced-crashes") || tier.In("raced-nodes") || tier.In("upgrades")
}

func asserver() string { return filepath.Join(built, "asserver") }
func asctl() string    { return filepath.Join(built, "asctl") }
func webapp() string   { return filepath.Join(built, "webapp") }
func receiver() string { return filepath.Join(built, "receiver") }
