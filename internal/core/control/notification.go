package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

var notifications = &childKind[autoscaling.Notification]{
	plural: "notifications", idField: "notification_id", most: autoscaling.MaxNotifications,
	created: autoscaling.EventNotificationCreated, updated: autoscaling.EventNotificationUpdated,
	deleted:  autoscaling.EventNotificationDeleted,
	identity: func(n *autoscaling.Notification) (*autoscaling.Meta, *autoscaling.UID) { return &n.Meta, &n.Group },
	resource: autoscaling.NotificationResource,
	get:      fsm.Reader.Notification, all: fsm.Reader.Notifications, put: (*fsm.Tx).PutNotification,
	remove: (*fsm.Tx).DeleteNotification,
}

// FindNotification looks a notification up by id or uid, with its group.
func FindNotification(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.Notification, error) {
	return notifications.find(r, name)
}

// CreateNotification sends a group's events from now on to a target.
func (o Operations) CreateNotification(
	tx *fsm.Tx, req CreateChildRequest[autoscaling.Notification],
) (*autoscaling.Notification, error) {
	return notifications.create(tx, req, checkNotification)
}

// UpdateNotification changes what is sent from now on.
func (o Operations) UpdateNotification(
	tx *fsm.Tx, req UpdateChildRequest[autoscaling.Notification],
) (*autoscaling.Notification, error) {
	return notifications.update(o, tx, req, checkNotification)
}

// DeleteNotification ends a subscription. Events that are on their way are still
// delivered.
func (o Operations) DeleteNotification(tx *fsm.Tx, req ChildRequest) error {
	return notifications.delete(tx, req, nil)
}

func checkNotification(tx *fsm.Tx, _ *autoscaling.Group, n, _ *autoscaling.Notification) error {
	n.EventTypes = sortedTypes(n.EventTypes)
	if err := autoscaling.ValidateNotification(n); err != nil {
		return err
	}
	t, err := FindNotificationTarget(tx.Reader, NotificationTargetName{n.Namespace, n.Target})
	if err != nil {
		return assess.MissingDependency("target", note.TargetMissing(n.Target, n.Namespace))
	}
	n.Target = t.ID // the request may name it by uid
	return checkTakesEvents("target", t)
}

func sortedTypes(types []autoscaling.EventType) []autoscaling.EventType {
	if len(types) == 0 {
		return nil
	}
	sorted := slices.Clone(types)
	slices.Sort(sorted)
	return sorted
}
