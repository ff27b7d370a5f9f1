package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// testPatience is how long a test waits for the target without --timeout.
	testPatience = 15 * time.Second
	// testInterval is the longest time between two reads: each makes the server search all deliveries.
	testInterval = 2 * time.Second
)

// testTargetVerb is a verb of two nouns: notification and notification-target.
func testTargetVerb(noun string) verb {
	return verb{
		name: "test", short: "Send a test event to a notification target and report whether the target accepts it",
		long: "The event takes the same way as all others, in the target's format: a target with findings gets a sample alert, and one\n" +
			"with a heartbeat gets a GET. If the target does not accept it, it is sent again later.\n" +
			"Exit codes: 0 accepted, 1 an attempt failed, 124 no attempt within --timeout (default 15s).",
		examples: []string{noun + " test ops"},
		method:   "TestNotificationTarget", args: []argument{nameIn("name", resource.NotificationTargets)},
		show: func(ctx context.Context, c *call, m proto.Message) error {
			target := c.request.(*pb.TestNotificationTargetRequest).Name
			if c.Flags.DryRun {
				c.Done("notification-target", target, "can be tested")
				return nil
			}
			if c.AsDocument() {
				if err := c.Printer().One(m, resource.Deliveries.Columns); err != nil {
					return err
				}
			}
			return followDelivery(ctx, c, target, m.(*pb.Delivery).Id)
		},
	}
}

// followDelivery reads the delivery until the target has accepted the event or an attempt has failed.
func followDelivery(ctx context.Context, c *call, target, id string) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	patience := c.Flags.Timeout
	if patience == 0 {
		patience = testPatience
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for pause := app.PollInterval; ; pause = min(2*pause, testInterval) {
		_, items, err := resource.Deliveries.List(waiting, conn, resource.Query{Parent: target, Filter: "id = " + id}, 1)
		switch {
		case waiting.Err() != nil:
		case err != nil:
			return err
		case len(items) == 0:
			if !c.AsDocument() {
				c.Done("notification-target", target, "accepted the test event "+id)
			}
			return nil
		case items[0].(*pb.Delivery).LastError != "":
			return refusedDelivery(target, items[0].(*pb.Delivery))
		}
		if client.Sleep(waiting, pause) == nil {
			continue
		}
		if ctx.Err() != nil {
			return app.Exit{Code: app.ExitInterrupted, Err: errors.New("detached; the test event is still sent")}
		}
		return app.Exit{Code: app.ExitTimedOut, Err: fmt.Errorf("the test event was not sent within %s; it is still sent: %s",
			patience, resource.CommandOn(target, "notification-target deliveries"))}
	}
}

func refusedDelivery(target string, d *pb.Delivery) error {
	next := "it is sent again: " + resource.CommandOn(target, "notification-target deliveries")
	if d.State == pb.Delivery_DEAD {
		next = "it is a dead letter: " + resource.CommandOn(target, "notification-target dead-letters")
	}
	return fmt.Errorf("notification-target %s did not accept the test event: %s; %s",
		resource.ShortName(target), output.Line(d.LastError), next)
}
