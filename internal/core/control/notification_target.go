package control

import (
	"reflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// NotificationTargetName names a notification target by id or uid.
type NotificationTargetName struct {
	Namespace string
	ID        string
}

// CreateNotificationTargetRequest asks for a new target. Its Meta and the webhook's signing
// secrets are not read from Target.
type CreateNotificationTargetRequest struct {
	Namespace string
	NewMeta
	Target autoscaling.NotificationTarget
	// Secret signs what is sent, see autoscaling.WebhookSecret. It is required: operations
	// have no source of random bytes, so the caller makes a secret of 32 of them if the
	// user gives none.
	Secret string
}

// UpdateNotificationTargetRequest asks for a change of a target. Target is a copy of
// the present record with the changed fields. Its secrets are ignored: only
// RotateNotificationTargetSecret changes secrets.
type UpdateNotificationTargetRequest struct {
	Name   NotificationTargetName
	Etag   string
	Target autoscaling.NotificationTarget
}

// DeleteNotificationTargetRequest asks to delete a target with its pending deliveries.
type DeleteNotificationTargetRequest struct {
	Name NotificationTargetName
	Etag string
}

// CreateNotificationTarget creates a target.
func (o Operations) CreateNotificationTarget(tx *fsm.Tx,
	req CreateNotificationTargetRequest) (*autoscaling.NotificationTarget, error) {
	t := req.Target
	t.Meta = newMeta(tx, req.Namespace, req.NewMeta)
	if err := autoscaling.ValidateMeta("notification_target_id", &t.Meta); err != nil {
		return nil, err
	}
	n, err := FindNamespace(tx.Reader, t.Namespace)
	if err != nil {
		return nil, err
	}
	t.Namespace = n.ID // callers may name it by its uid
	if tx.NotificationTargetByID(t.Namespace, t.ID) != nil {
		return nil, alreadyExists(autoscaling.NotificationTargetResource(t.Namespace, t.ID))
	}
	if err := checkControlsTarget(tx, "create", &t); err != nil {
		return nil, err
	}
	if t.Webhook != nil {
		w := *t.Webhook
		w.Secrets = []autoscaling.WebhookSecret{{Secret: req.Secret, CreateTime: tx.Now()}}
		t.Webhook = &w
	}
	if err := checkTarget(tx, &t); err != nil {
		return nil, err
	}
	if err := autoscaling.ValidateWebhookSecret("webhook.secret", req.Secret); err != nil && t.Webhook != nil {
		return nil, err
	}
	if err := checkLimit("notification targets in namespace "+t.Namespace, tx.NotificationTargets(t.Namespace),
		autoscaling.MaxNotificationTargets); err != nil {
		return nil, err
	}
	t.UID = tx.NewUID()
	tx.PutNotificationTarget(&t)
	tx.Emit(targetEvent(&t, autoscaling.EventTargetCreated, ""))
	return &t, nil
}

// UpdateNotificationTarget changes a target. Pending deliveries go to its new address.
func (o Operations) UpdateNotificationTarget(tx *fsm.Tx,
	req UpdateNotificationTargetRequest) (*autoscaling.NotificationTarget, error) {
	was, err := controlledTarget(tx, "change", req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(targetResource(was), req.Etag, &was.Meta); err != nil {
		return nil, err
	}
	t := req.Target
	t.Meta = fixedMeta(was.Meta, t.Meta)
	if err := checkTargetChange(tx, was, &t); err != nil {
		return nil, err
	}
	if t.Webhook != nil {
		w := *t.Webhook
		w.Secrets = was.Webhook.Secrets
		t.Webhook = &w
	}
	if err := checkTarget(tx, &t); err != nil {
		return nil, err
	}
	if reflect.DeepEqual(t, *was) {
		return was, nil
	}
	if was.AllNamespaces && !t.AllNamespaces {
		forgetAlerts(tx, t.UID)
	}
	o.putChangedTarget(tx, was, &t)
	return &t, nil
}

func (o Operations) putChangedTarget(tx *fsm.Tx, was, t *autoscaling.NotificationTarget) {
	touchMeta(tx, &t.Meta)
	tx.PutNotificationTarget(t)
	tx.Emit(o.withFields(byCaller(tx, targetEvent(t, autoscaling.EventTargetUpdated, "")), was, t))
}

// checkTargetChange checks what an update may not do, although it would leave a valid target.
func checkTargetChange(tx *fsm.Tx, was, t *autoscaling.NotificationTarget) error {
	switch {
	case was.Mail != nil && t.Webhook != nil:
		return autoscaling.FieldErrorf("webhook", "cannot be set: %s is a mail target; create another target", t.ID)
	case was.Webhook != nil && t.Mail != nil:
		return autoscaling.FieldErrorf("mail", "cannot be set: %s is a webhook; create another target", t.ID)
	}
	if t.Heartbeat != 0 && was.Heartbeat == 0 {
		if user := userOfTarget(tx, t); user != "" {
			return autoscaling.FieldErrorf("heartbeat", "cannot be set: %s sends to the target; create another target", user)
		}
	}
	return checkControlsTarget(tx, "change", t)
}

// checkTakesEvents refuses a target that a notification or a hook cannot send to.
func checkTakesEvents(field string, t *autoscaling.NotificationTarget) error {
	if t.Heartbeat != 0 {
		return autoscaling.FieldErrorf(field, "notification target %s has a heartbeat, and gets nothing else", t.ID)
	}
	return nil
}

// DeleteNotificationTarget deletes a target with its pending deliveries. It is refused
// with IN_USE while a hook or a notification names the target.
func (o Operations) DeleteNotificationTarget(tx *fsm.Tx, req DeleteNotificationTargetRequest) error {
	t, err := controlledTarget(tx, "delete", req.Name)
	if err != nil {
		return err
	}
	if err := checkEtag(targetResource(t), req.Etag, &t.Meta); err != nil {
		return err
	}
	if user := userOfTarget(tx, t); user != "" {
		err := autoscaling.Errorf(autoscaling.InUse, "%s sends to notification target %s", user, t.ID)
		err.Resource = targetResource(t)
		return err
	}
	tx.DeleteNotificationTarget(t.UID)
	tx.Emit(targetEvent(t, autoscaling.EventTargetDeleted, ""))
	return nil
}

// FindNotificationTarget looks a target up by id or uid.
func FindNotificationTarget(r fsm.Reader, name NotificationTargetName) (*autoscaling.NotificationTarget, error) {
	t := r.NotificationTargetByID(name.Namespace, name.ID)
	if t == nil && autoscaling.IsUID(name.ID) {
		t = r.NotificationTarget(autoscaling.UID(name.ID))
	}
	if t == nil || t.Namespace != name.Namespace {
		return nil, notFound(autoscaling.NotificationTargetResource(name.Namespace, name.ID))
	}
	return t, nil
}

func checkTarget(tx *fsm.Tx, t *autoscaling.NotificationTarget) error {
	if err := autoscaling.ValidateMeta("notification_target_id", &t.Meta); err != nil {
		return err
	}
	if err := autoscaling.ValidateNotificationTarget(t); err != nil {
		return err
	}
	for _, secret := range t.NamedSecrets() {
		if err := checkTargetSecret(tx, t, secret.ID, secret.Field); err != nil {
			return err
		}
	}
	meta := func(t *autoscaling.NotificationTarget) *autoscaling.Meta { return &t.Meta }
	return checkExternalNames(&t.Meta, metas(meta, tx.NotificationTargets(t.Namespace)))
}

// userOfTarget describes a hook or notification that names the target; "": there is
// none.
func userOfTarget(tx *fsm.Tx, t *autoscaling.NotificationTarget) string {
	for g := range tx.Groups(t.Namespace) {
		for n := range tx.Notifications(g.UID) {
			if n.Target == t.ID {
				return "notification " + n.ID + " of group " + g.ID
			}
		}
		for h := range tx.LifecycleHooks(g.UID) {
			if h.NotificationTarget == t.ID {
				return "lifecycle hook " + h.ID + " of group " + g.ID
			}
		}
	}
	return ""
}

func targetResource(t *autoscaling.NotificationTarget) string {
	return autoscaling.NotificationTargetResource(t.Namespace, t.ID)
}

// targetEvent returns an event about a target. It never contains the target's URL,
// which may hold secrets.
func targetEvent(t *autoscaling.NotificationTarget, e autoscaling.EventType, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: e, Namespace: t.Namespace, Subject: t.ID, Message: message}
}
