package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
)

// The levels of the two versions in an upgrade.
const (
	oldLevel = 1
	newLevel = 2
)

// upgradeSteps are the messages that nodes log as they take the steps of an upgrade.
var upgradeSteps = []string{
	"this node was elected with an older state", "handing leadership over", "the state was saved before its migration",
	"the state was migrated", "a node is removed", "a node has caught up",
}

// upgrading is a cluster whose nodes change their versions. It can stop a node at one step, to let a fault happen there.
type upgrading struct {
	*clustertest.Cluster
	t        *testing.T
	versions versions
	written  []string

	// fault happens at the step with the number faultAt, which counts from 1. It gets the node that takes the step.
	fault   func(u *upgrading, m *clustertest.Member)
	reached chan string
	goOn    chan struct{}

	mu      sync.Mutex
	faultAt int
	steps   int
	saved   map[string]fsm.View // by file
}

func newUpgrading(t *testing.T, nodes int, v versions, configure func(*cluster.Config)) *upgrading {
	u := &upgrading{t: t, versions: v, reached: make(chan string), goOn: make(chan struct{}), saved: map[string]fsm.View{}}
	u.Cluster = clustertest.New(t, clustertest.Options{Nodes: nodes, Configure: func(cfg *cluster.Config) {
		u.configure(cfg)
		if configure != nil {
			configure(cfg)
		}
	}})
	u.write()
	return u
}

func (u *upgrading) configure(cfg *cluster.Config) {
	u.versions.configure(cfg)
	id := cfg.NodeID
	cfg.Logger = stepLogger{Logger: cfg.Logger, step: func() { u.takeStep(id) }}
	cfg.SaveOlderState = func(state fsm.View, _ uint64) (string, error) {
		u.mu.Lock()
		defer u.mu.Unlock()
		file := fmt.Sprintf("%s-%d.snapshot", id, len(u.saved))
		u.saved[file] = state
		return file, nil
	}
}

// stepLogger reports each of upgradeSteps.
type stepLogger struct {
	hclog.Logger
	step func()
}

func (l stepLogger) Named(name string) hclog.Logger { return stepLogger{l.Logger.Named(name), l.step} }
func (l stepLogger) With(args ...any) hclog.Logger  { return stepLogger{l.Logger.With(args...), l.step} }

func (l stepLogger) Info(message string, args ...any) {
	l.Logger.Info(message, args...)
	if slices.ContainsFunc(upgradeSteps, func(step string) bool { return strings.HasPrefix(message, step) }) {
		l.step()
	}
}

func (u *upgrading) takeStep(id string) {
	u.mu.Lock()
	u.steps++
	isDue := u.steps == u.faultAt
	u.mu.Unlock()
	if !isDue {
		return
	}
	select {
	case u.reached <- id:
		<-u.goOn
	case <-time.After(time.Second): // the test waits for this very node
	}
}

// countSteps starts the count of the steps anew, and returns how many there were.
func (u *upgrading) countSteps(faultAt int) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	steps := u.steps
	u.steps = 0
	u.faultAt = faultAt
	return steps
}

// settle gives the nodes time for their steps. After a fault it waits until each timeout has passed, and repairs the fault.
func (u *upgrading) settle(within time.Duration) {
	select {
	case id := <-u.reached:
		running := slices.DeleteFunc(slices.Clone(u.Members), func(m *clustertest.Member) bool { return !m.Running() })
		u.fault(u, u.member(id))
		killed := slices.DeleteFunc(running, (*clustertest.Member).Running)
		u.goOn <- struct{}{}
		time.Sleep(12 * time.Second)
		u.Heal()
		for _, m := range killed {
			u.Start(m)
		}
		time.Sleep(within)
	case <-time.After(within):
	}
}

func (u *upgrading) member(id string) *clustertest.Member {
	return u.Members[slices.IndexFunc(u.Members, func(m *clustertest.Member) bool { return m.ID == id })]
}

// exchange restarts a node with the version of the level, and checks that the cluster then accepts a write.
func (u *upgrading) exchange(m *clustertest.Member, level int32) {
	u.t.Helper()
	u.stop(m)
	u.settle(time.Second)
	u.versions[m.ID] = level
	u.Start(m)
	u.settle(2 * time.Second)
	u.write()
}

// stop stops a node, unless it has stopped because it is too old.
func (u *upgrading) stop(m *clustertest.Member) {
	u.t.Helper()
	if m.Running() {
		u.Shutdown(m)
		return
	}
	u.wantLeftBehind(m)
}

func (u *upgrading) wantLeftBehind(m *clustertest.Member) {
	u.t.Helper()
	var tooOld *fsm.LevelError
	if err := u.Wait(m); !errors.As(err, &tooOld) || !strings.Contains(err.Error(), "start version v2 or a later one on this node") {
		u.t.Errorf("%s ended with %v", m.ID, err)
	}
}

// write writes a record, and checks that its leader has the state's level.
func (u *upgrading) write() {
	u.t.Helper()
	id := fmt.Sprint("write-", len(u.written))
	u.Eventually("a change is written", func() bool {
		leader := u.Leader()
		known := max(oldLevel, u.versions[leader.ID])
		return leader.Do(context.Background(), func(tx *fsm.Tx) error {
			if have := tx.StateLevel().Level; have != known {
				u.t.Errorf("%s knows level %d, and leads a state of level %d", leader.ID, known, have)
			}
			return put(id, "1")(tx)
		}) == nil
	})
	u.written = append(u.written, id)
}

func (u *upgrading) wantLevel(want int32) {
	u.t.Helper()
	if got := level(u.Cluster); got != want {
		u.t.Fatalf("the state has level %d, want %d", got, want)
	}
}

// migrations returns the messages of the events about migrations, and the index of the last one.
func (u *upgrading) migrations() (messages []string, index uint64) {
	for e := range u.Leader().View().Events(0) {
		if strings.HasPrefix(e.Message.String(), "the state was migrated") {
			messages = append(messages, e.Message.String())
			index = e.Index
		}
	}
	return messages, index
}

// wantMigratedOnce checks that no write is lost, and that the event names a file with the state just before the migration.
func (u *upgrading) wantMigratedOnce() {
	u.t.Helper()
	u.wantLevel(newLevel)
	u.EnsureSame()
	for _, id := range u.written {
		if version(u.Leader().View(), id) == "" {
			u.t.Errorf("%s is lost", id)
		}
	}
	messages, index := u.migrations()
	if len(messages) != 1 {
		u.t.Fatalf("the migrations are %q", messages)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	saved, found := u.saved[messages[0][strings.LastIndex(messages[0], " ")+1:]]
	if !found {
		u.t.Fatalf("%q names no file", messages[0])
	}
	if saved.StateLevel().Level != oldLevel || saved.LastEvent()+1 != index {
		u.t.Errorf("the file has level %d and %d events; the migration is event %d", saved.StateLevel().Level, saved.LastEvent(), index)
	}
}
