package process

import (
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
)

// family has four processes: the command, and children in its group, in another group and in another session. On SIGTERM
// it waits for the last two.
func family() providers.MachineSpec {
	return specOf(testInstance, "bash", "-c", `sleep 300 & setsid sleep 300 & a=$!; set -m; sleep 300 & b=$!; set +m
		trap 'kill $a $b; wait $a $b; exit 7' TERM; echo ready; wait`)
}

func runFamily(t *testing.T) (p *Provider, directory string) {
	t.Helper()
	directory = newDirectory(t)
	p = newNode(t, directory)
	mustRun(t, p, family())
	awaitLog(t, p, "ready")
	waitUntil(t, "a child to leave the session", func() bool {
		return slices.ContainsFunc(inside(directory), func(pid int) bool {
			s, err := readStat(pid)
			return err == nil && s.session != pidOf(t, p, testInstance)
		})
	})
	return p, directory
}

func mustPark(t *testing.T, p *Provider) {
	t.Helper()
	if m, err := p.Park(t.Context(), fenceOf(1), "", testInstance, providers.ParkPaused, 0); err != nil || m.State != providers.MachineParked {
		t.Fatalf("park: %+v, error %v", m, err)
	}
}

func mustResume(t *testing.T, p *Provider) {
	t.Helper()
	if m, err := p.Resume(t.Context(), fenceOf(1), "", testInstance); err != nil || m.State != providers.MachineRunning {
		t.Fatalf("resume: %+v, error %v", m, err)
	}
}

// awaitProcesses waits until the directory's instances have that many stopped and other processes.
func awaitProcesses(t *testing.T, directory string, stopped, others int) {
	t.Helper()
	waitUntil(t, "the processes to be stopped or continued", func() bool {
		all := inside(directory)
		total := len(all)
		all = slices.DeleteFunc(all, func(pid int) bool { s, _ := readStat(pid); return s.state != 'T' })
		return len(all) == stopped && total == stopped+others
	})
}

func TestParkStopsAllProcessesAndAnotherNodeContinuesThem(t *testing.T) {
	p, directory := runFamily(t)
	mustRun(t, p, sleeper("i-00000000000000002"))
	for range 2 {
		mustPark(t, p)
		awaitProcesses(t, directory, 4, 1)
		mustResume(t, newNode(t, directory))
		awaitProcesses(t, directory, 0, 5)
	}
}

func TestAParkedInstanceEndsWithAllItsProcesses(t *testing.T) {
	t.Run("Stop lets it finish", func(t *testing.T) {
		p, directory := runFamily(t)
		mustPark(t, p)
		if err := p.Stop(t.Context(), fenceOf(1), "", testInstance, 20*time.Second); err != nil {
			t.Fatal(err)
		}
		if m := mustList(t, p)[0]; m.State != providers.MachineStopped || m.Message != `exit status 7; last output: "ready"` {
			t.Errorf("%+v, want the command's own exit status", m)
		}
		awaitProcesses(t, directory, 0, 0)
	})
	t.Run("Remove after the command was killed", func(t *testing.T) {
		p, directory := runFamily(t)
		mustPark(t, p)
		_ = unix.Kill(pidOf(t, p, testInstance), unix.SIGKILL)
		waitUntil(t, "the machine to be stopped", func() bool { return mustList(t, p)[0].State == providers.MachineStopped })
		if err := p.Remove(t.Context(), fenceOf(1), "", testInstance); err != nil {
			t.Fatal(err)
		}
		awaitProcesses(t, directory, 0, 0)
	})
}

func TestReleaseContinuesAParkedInstance(t *testing.T) {
	p, directory := runFamily(t)
	mustPark(t, p)
	if err := p.Release(t.Context(), fenceOf(1), "", testInstance); err != nil {
		t.Fatal(err)
	}
	awaitProcesses(t, directory, 0, 4)
	if m, err := p.Inspect(t.Context(), "", testInstance); err != nil || m.State != providers.MachineRunning {
		t.Errorf("%+v, error %v", m, err)
	}
}

func TestAnInstanceStaysParkedWhenItsParentDies(t *testing.T) {
	directory := newDirectory(t)
	dyingNode(t, "parked", "run and park", directory)
	p := newNode(t, directory)
	awaitProcesses(t, directory, 1, 0)
	if m := mustList(t, p)[0]; m.State != providers.MachineParked {
		t.Errorf("%+v", m)
	}
	mustResume(t, p)
	awaitProcesses(t, directory, 0, 1)
}

func TestParkAndResumeOfANodeThatDiedAreRepeated(t *testing.T) {
	p, directory := runFamily(t)
	dyingNode(t, "park recorded", "park", directory)
	mustPark(t, p)
	awaitProcesses(t, directory, 4, 0)
	dyingNode(t, "resume signalled", "resume", directory)
	mustResume(t, p)
	awaitProcesses(t, directory, 0, 4)
}

func TestParkRefusesOtherModes(t *testing.T) {
	p := newNode(t, newDirectory(t))
	mustRun(t, p, sleeper(testInstance))
	_, err := p.Park(t.Context(), fenceOf(1), "", testInstance, providers.ParkStopped, 0)
	contracttest.WantError(t, err, providers.InvalidConfiguration, "only the mode PAUSED")
	if m := mustList(t, p)[0]; m.State != providers.MachineRunning {
		t.Errorf("%+v", m)
	}
}

func TestAProgramReadsThatItIsWarmUntilItIsResumed(t *testing.T) {
	directory := newDirectory(t)
	p := newNode(t, directory)
	spec := shell(`while grep -qs true "$AS_WARM_FILE"; do echo waits; sleep 0.05; done
		echo "warm: $(cat "$AS_WARM_FILE")"; exec sleep 300`)
	spec.Warm = true
	mustRun(t, p, spec)
	awaitLog(t, p, "waits")
	mustPark(t, p)
	mustResume(t, newNode(t, directory))
	awaitLog(t, p, "warm: false")
}
