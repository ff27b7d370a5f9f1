package v1

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

const (
	ns  = "namespaces/default"
	web = ns + "/groups/web"
)

// webName names group "web".
var webName = control.GroupName{Namespace: "default", ID: "web"}

// emptyReader reads a state without anything.
var emptyReader = fsm.NewMachine().View().Reader

// testStates is a state that events are appended to.
type testStates struct {
	*fsm.Machine
	index uint64
}

func (s *testStates) emit(t *testing.T, n int) {
	t.Helper()
	s.index++
	batch := s.Begin(1, autoscaling.Time(s.index), nil)
	if err := batch.Run(func(tx *fsm.Tx) error {
		for range n {
			tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, Namespace: "default", GroupID: "web", Message: "m"})
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	entry, err := batch.Seal()
	if err != nil {
		t.Fatal(err)
	}
	s.Apply(&raft.Log{Index: s.index, Term: 1, Type: raft.LogCommand, Data: entry})
}

func (s *testStates) Applied() (uint64, time.Duration) { return s.index, 0 }
func (s *testStates) Now() autoscaling.Time            { return autoscaling.Time(s.index) }

func (s *testStates) LinearizableView(context.Context) (fsm.View, error) { return s.View(), nil }
