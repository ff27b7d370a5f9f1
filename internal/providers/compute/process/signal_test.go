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
