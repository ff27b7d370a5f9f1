package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// RotateNotificationTargetSecretRequest asks for a new secret. The previous one signs as well for
// autoscaling.SecretOverlap; older ones end.
type RotateNotificationTargetSecretRequest struct {
	Name   NotificationTargetName
	Etag   string
	Secret string // as in CreateNotificationTargetRequest
}

// RotateNotificationTargetSecret gives a target a new signing secret. The previous one signs as
// well for autoscaling.SecretOverlap, so that the receiver can change in between. Older
// secrets are deleted.
func (o Operations) RotateNotificationTargetSecret(tx *fsm.Tx, req RotateNotificationTargetSecretRequest) (*autoscaling.NotificationTarget, error) {
	was, err := controlledTarget(tx, "change", req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(targetResource(was), req.Etag, &was.Meta); err != nil {
		return nil, err
	}
	if was.Webhook == nil {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "notification target %s sends mail, and has no signing secret", was.ID)
	}
	if id := was.Webhook.SigningSecret; id != "" {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "notification target %s signs with secret %s: give that a new value", was.ID, id)
	}
	if err := autoscaling.ValidateWebhookSecret("secret", req.Secret); err != nil {
		return nil, err
	}
	before := was.Webhook.Secrets[0]
	if before.Secret == req.Secret {
		return nil, autoscaling.FieldErrorf("secret", "is the one that signs already")
	}
	before.ExpireTime = tx.Now().Add(autoscaling.SecretOverlap)
	t, w := *was, *was.Webhook
	w.Secrets = []autoscaling.WebhookSecret{{Secret: req.Secret, CreateTime: tx.Now()}, before}
	t.Webhook = &w
	touchMeta(tx, &t.Meta)
	tx.PutNotificationTarget(&t)
	tx.Emit(byCaller(tx, targetEvent(&t, autoscaling.EventTargetUpdated, note.SecretChanged(before.ExpireTime))))
	return &t, nil
}
