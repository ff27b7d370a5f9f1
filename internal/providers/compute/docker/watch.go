package docker

import (
	"context"
	"strconv"
	"time"

	"github.com/moby/moby/api/types/events"
	"github.com/moby/moby/client"
)

// watch follows the engine's events. The engine responds shortly before it begins to send them, so that it is asked for
// earlier ones, too. Podman has other names for some events.
func (e *engine) watch(ctx context.Context, changed func()) error {
	stream := e.client().Events(ctx, client.EventsListOptions{
		Since: strconv.FormatInt(time.Now().Add(-killReplay).Unix(), 10),
		Filters: client.Filters{}.Add("type", "container").Add("event",
			"die", "died", "destroy", "remove", "start", "restart", "pause", "unpause", "health_status", "oom"),
	})
	select {
	case err := <-stream.Err:
		return e.failed(err, "watch containers")
	default:
		changed()
	}
	for {
		select {
		case event := <-stream.Messages:
			if event.Action == events.ActionOOM {
				e.noteKill(event.Actor.ID, event.TimeNano)
				e.noteHostKill(ctx, event.Actor.ID, event.TimeNano)
			}
			changed()
		case err := <-stream.Err:
			e.forgetSetup()
			return e.failed(err, "watch containers")
		}
	}
}
