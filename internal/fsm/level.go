package fsm

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// StateLevel is the level of the states that this version leads. It reads those of lower levels, too. A release that
// adds kinds of records, fields or stored values raises it by one.
const StateLevel = 9

// onlyLevel is the key of the only record of its kind.
const onlyLevel = "state"

var levels = permanent(checked(flat(
	func(st *state) *table[string, *autoscaling.StateLevel] { return &st.levels },
	func(*autoscaling.StateLevel) key { return key{a: onlyLevel} },
), func(st *state, l *autoscaling.StateLevel) error {
	if have := st.level().Level; l.Level < have {
		return fmt.Errorf("the level must not fall from %d to %d", have, l.Level)
	}
	return nil
}))

func checked[T any](r records[T], check func(*state, *T) error) records[T] {
	r.check = check
	return r
}

func (st *state) level() autoscaling.StateLevel {
	if l, _ := st.levels.get(onlyLevel); l != nil {
		return *l
	}
	return autoscaling.StateLevel{Level: 1}
}

// StateLevel returns the level of the state. No decision may depend on it.
func (r Reader) StateLevel() autoscaling.StateLevel { return r.st.level() }

// RaiseStateLevel migrates the state: nodes that do not know the level stop at this entry. The version is this node's.
func (tx *Tx) RaiseStateLevel(level int32, version string) {
	tx.put(kindLevel, &autoscaling.StateLevel{Level: level, Version: version, Time: tx.Now()})
}

// LevelError means that this version is too old for the state.
type LevelError struct {
	State autoscaling.StateLevel
	Known int32 // the highest level that this version knows
}

func (e *LevelError) Error() string {
	return fmt.Sprintf("the cluster's state has level %d, and this version of asserver knows level %d: "+
		"start version %s or a later one on this node", e.State.Level, e.Known, e.State.Version)
}

func (e *LevelError) Unwrap() error { return codec.ErrOlder }

// checkLevel returns a *LevelError if the state has a higher level than the known one, else err. err is why
// the state could not be read to its end, which is only a consequence if the state is too new.
func (st *state) checkLevel(known int32, err error) error {
	if level := st.level(); level.Level > known {
		return &LevelError{State: level, Known: known}
	}
	return err
}
