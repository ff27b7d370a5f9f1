package proxmox

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
)

// The time between two questions about a task doubles between these bounds.
const minTaskPause, maxTaskPause = 100 * time.Millisecond, 2 * time.Second

// task is an entry of a node's history.
type task struct {
	UPID      string
	ID        scalar // its subject, such as a VMID
	Type      string
	Status    string
	StartTime int64
	EndTime   int64
}

func (t task) runs() bool { return t.Status == "RUNNING" }

func isSuccess(status string) bool { return status == "OK" || strings.HasPrefix(status, "WARNINGS") }

func newestFirst(a, b task) int { return cmp.Compare(b.StartTime, a.StartTime) }

// tasks returns the node's tasks that match the filter, the newest first.
func (c *client) tasks(ctx context.Context, node string, filter url.Values) ([]task, error) {
	var found []task
	err := c.get(ctx, "/nodes/"+node+"/tasks?"+filter.Encode(), &found)
	c.clock.localize(found)
	slices.SortStableFunc(found, newestFirst)
	return found, err
}

// run makes a change, and waits for its task, which alone knows the outcome.
func (c *client) run(ctx context.Context, r request) error {
	var id string // UPID:NODE:PID:PSTART:TIME:TYPE:SUBJECT:USER:
	if err := c.call(ctx, r, &id); err != nil {
		return err
	}
	return c.await(ctx, id)
}

func taskNode(id string) string {
	node, _, _ := strings.Cut(strings.TrimPrefix(id, "UPID:"), ":")
	return node
}

func taskPath(id string) string {
	return "/nodes/" + url.PathEscape(taskNode(id)) + "/tasks/" + url.PathEscape(id)
}

// await returns the outcome of a task.
func (c *client) await(ctx context.Context, id string) error {
	path := taskPath(id)
	for pause := minTaskPause; providers.Pause(ctx, pause) == nil; pause = min(2*pause, maxTaskPause) {
		var state struct{ Status, ExitStatus string }
		err := c.get(ctx, path+"/status", &state)
		switch {
		case err != nil:
			return tryLater(time.Second, "the outcome of task %s is unknown: %s", id, err)
		case state.Status == "running":
		case isSuccess(state.ExitStatus):
			return nil
		default:
			return failure(state.ExitStatus + c.loggedCause(ctx, id, state.ExitStatus))
		}
	}
	return tryLater(time.Second, "task %s still runs", id)
}

// loggedCause returns the line of a task's log that tells of a full storage. Its status may have only an exit code.
func (c *client) loggedCause(ctx context.Context, id, status string) string {
	if noSpace.MatchString(status) {
		return ""
	}
	lines, _ := c.taskLog(ctx, id) // the status is reported without it
	if n := slices.IndexFunc(lines, noSpace.MatchString); n >= 0 {
		return " (" + lines[n] + ")"
	}
	return ""
}

func (c *client) taskLog(ctx context.Context, id string) ([]string, error) {
	return c.lines(ctx, taskPath(id)+"/log?limit=1000")
}

// maxDiskTasks bounds the clones that run at the same time, and the deletions. More would time out at a storage's lock.
const maxDiskTasks = 4

// slots bounds the calls that run at the same time.
type slots chan struct{}

// take waits for a slot. Like waiting for the budget, that does not count towards the timeout of a launch.
func (s slots) take(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		err := tryLater(time.Second, "it waits for the tasks of %d other machines", cap(s))
		err.Err = providers.ErrBudgetSpent
		return err
	}
}

func (s slots) release() { <-s }
