package docker

import (
	"context"
	"slices"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

const (
	// exitKilled is the exit status after SIGKILL.
	exitKilled = 128 + 9
	// killReplay is how far back a watch asks for events, so that a new leader learns of the kills that its predecessor
	// had not recorded. An engine remembers only its last 256 events.
	killReplay = 5 * time.Minute
	// sameKill is how close the events of one kill are: with cgroup v1, each thread that finds no memory may cause one.
	sameKill = 100 * time.Millisecond
)

// noteKill remembers an oom event by its time on the host. A watch that begins again repeats events.
func (e *engine) noteKill(id string, mark int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	marks := e.kills[id]
	if len(marks) > 0 && mark < marks[len(marks)-1]+int64(sameKill) {
		return
	}
	if e.kills == nil {
		e.kills = map[string][]int64{}
	}
	e.kills[id] = append(marks[max(0, len(marks)+1-providers.MaxKillMarks):], mark)
}

// addKills gives a listed machine the kills that events have shown. A running container shows them in no other way.
func (e *engine) addKills(ctx context.Context, m *providers.Machine) error {
	e.mu.Lock()
	marks := slices.Clone(e.kills[m.ID])
	e.mu.Unlock()
	if len(marks) == 0 {
		return nil
	}
	meter, err := e.meter(ctx, m.ID)
	if meter == nil {
		return err
	}
	m.MemoryKills = &providers.MemoryKills{Marks: marks, LimitMiB: meter.reachedLimitMiB()}
	return nil
}

// reachedLimitMiB returns the limit for which the container's processes were killed, or 0 if that was for the host's memory.
func (m *meter) reachedLimitMiB() int32 {
	if m.group != nil && m.group.StayedBelowLimit() {
		return 0
	}
	return m.limitMiB
}

// noteHostKill remembers an oom event in a container of any owner, unless the container has reached its own limit. It counts if
// the container cannot be inspected, since nothing shows that it had one.
func (e *engine) noteHostKill(ctx context.Context, id string, mark int64) {
	if meter, _ := e.meter(ctx, id); meter == nil || meter.reachedLimitMiB() == 0 {
		e.hostKill.Store(mark)
	}
}

// finalKill returns the kill for memory that has ended a container, or nil.
func finalKill(c *container.InspectResponse) *providers.MemoryKills {
	finished, err := time.Parse(time.RFC3339Nano, c.State.FinishedAt)
	if err != nil || !c.State.OOMKilled || c.State.ExitCode != exitKilled {
		return nil
	}
	return &providers.MemoryKills{Marks: []int64{finished.UnixNano()}, LimitMiB: int32(c.HostConfig.Memory >> 20)}
}

// wasKilled reports whether SIGKILL has ended the container.
func (e *engine) wasKilled(ctx context.Context, id string) bool {
	c, _ := e.inspect(ctx, id) // the stop has worked, also if this fails
	return c != nil && c.State.ExitCode == exitKilled
}
