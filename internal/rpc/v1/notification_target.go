package v1

import (
	"context"
	"crypto/rand"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// secretBytes is the length of a generated signing secret.
const secretBytes = 32

// secretOrNew returns the given signing secret, or a new one. It is generated here because
// operations have no source of random bytes.
func secretOrNew(given string) string {
	if given != "" {
		return given
	}
	var b [secretBytes]byte
	_, _ = rand.Read(b[:]) // never fails
	return autoscaling.FormatWebhookSecret(b[:])
}

// makeSecret runs an operation that gives a target a new secret, and returns the target
// with it. Only the responses to these calls show the secret. It is not remembered under the
// request_id, where it would outlive a rotation and its target: a repeated request gets it
// as long as the target has it. A dry run shows none, since the actual request would make
// another one.
func makeSecret[Q any](ctx context.Context, a *api, req rpc.Mutation,
	op operation[Q, *autoscaling.NotificationTarget], request Q,
) (*pb.NotificationTarget, error) {
	made := ""
	as := targetAnswer()
	show := as.of
	as.of = func(tx *fsm.Tx, t *autoscaling.NotificationTarget) (*pb.NotificationTarget, error) {
		if t.Webhook != nil {
			made = t.Webhook.Secrets[0].Secret
		}
		return show(tx, t)
	}
	m, err := change(ctx, a, req, op, request, as)
	if err != nil || req.GetValidateOnly() || m.GetWebhook() == nil || m.GetWebhook().SigningSecret != "" {
		return m, err
	}
	if made == "" { // the request is a repeated one
		made = secretAgain(a.node.View().Reader, m)
	}
	m.GetWebhook().Secret = made
	return m, nil
}

// targetAnswer shows a target that an operation returned, without its secret.
func targetAnswer() answer[*autoscaling.NotificationTarget, *pb.NotificationTarget] {
	return answer[*autoscaling.NotificationTarget, *pb.NotificationTarget]{
		of: func(tx *fsm.Tx, t *autoscaling.NotificationTarget) (*pb.NotificationTarget, error) {
			return notificationTargetMessage(tx.Reader, t), nil
		},
		again: func(tx *fsm.Tx, name string) (*pb.NotificationTarget, error) {
			t, err := control.FindNotificationTarget(tx.Reader, targetName(name))
			if err != nil {
				return nil, err
			}
			return notificationTargetMessage(tx.Reader, t), nil
		},
	}
}

// secretAgain returns the secret that an earlier response showed; empty if the target does
// not have it any more.
func secretAgain(r fsm.Reader, m *pb.NotificationTarget) string {
	t, shown := r.NotificationTarget(autoscaling.UID(m.GetUid())), m.GetWebhook().GetSecrets()
	if t == nil || len(shown) == 0 {
		return ""
	}
	for _, secret := range t.Webhook.Secrets {
		if proto.Equal(timestamp(secret.CreateTime), shown[0].GetCreateTime()) {
			return secret.Secret
		}
	}
	return ""
}

func (s notificationService) CreateNotificationTarget(
	ctx context.Context, req *pb.CreateNotificationTargetRequest,
) (*pb.NotificationTarget, error) {
	var target autoscaling.NotificationTarget
	given := req.GetNotificationTarget()
	if err := readNotificationTarget(given, &target); err != nil {
		return nil, err
	}
	secret := secretOrNew(given.GetWebhook().GetSecret())
	return makeSecret(ctx, s.api, req, s.operations.CreateNotificationTarget, control.CreateNotificationTargetRequest{
		Namespace: namespaceOf(req.GetParent()),
		NewMeta:   newMeta(req.GetNotificationTargetId(), given), Target: target, Secret: secret,
	})
}

func (s notificationService) GetNotificationTarget(
	ctx context.Context, req *pb.GetNotificationTargetRequest,
) (*pb.NotificationTarget, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	t, err := control.FindNotificationTarget(v.Reader, targetName(req.GetName()))
	if err != nil {
		return nil, err
	}
	m := notificationTargetMessage(v.Reader, t)
	addOldest(v.Reader, t, m.GetStatus())
	return m, nil
}

func (s notificationService) ListNotificationTargets(
	ctx context.Context, req *pb.ListNotificationTargetsRequest,
) (*pb.ListNotificationTargetsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.NotificationTarget, *pb.NotificationTarget]{
		Records: v.NotificationTargetList(namespace),
		Visible: rpc.Visible(ctx, func(t *autoscaling.NotificationTarget) string { return "namespaces/" + t.Namespace }),
		Key:     func(t *autoscaling.NotificationTarget) rpc.Key { return nameKey(&t.Meta) },
		Message: func(t *autoscaling.NotificationTarget) *pb.NotificationTarget {
			return notificationTargetMessage(v.Reader, t)
		},
	})
	return &pb.ListNotificationTargetsResponse{NotificationTargets: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s notificationService) UpdateNotificationTarget(
	ctx context.Context, req *pb.UpdateNotificationTargetRequest,
) (*pb.NotificationTarget, error) {
	given := req.GetNotificationTarget()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	update := func(
		tx *fsm.Tx, asked control.UpdateNotificationTargetRequest,
	) (*autoscaling.NotificationTarget, error) {
		was, err := control.FindNotificationTarget(tx.Reader, asked.Name)
		if err != nil {
			return nil, err
		}
		changed := proto.CloneOf(notificationTargetSpec(was)) // the spec shares its maps with the state
		mask.Apply(changed, given)
		if err := checkSecretStays(changed.GetWebhook(), was.Webhook); err != nil {
			return nil, err
		}
		asked.Target = *was
		if err := readNotificationTarget(changed, &asked.Target); err != nil {
			return nil, err
		}
		return s.operations.UpdateNotificationTarget(tx, asked)
	}
	return change(ctx, s.api, req, update, control.UpdateNotificationTargetRequest{
		Name: targetName(given.GetName()), Etag: given.GetEtag(),
	}, targetAnswer())
}

// checkSecretStays refuses an update that changes the secret: deliveries under way are
// signed with it. An update may repeat the secret, as applying a file again does.
func checkSecretStays(given *pb.Webhook, current *autoscaling.Webhook) error {
	secret := given.GetSecret()
	if secret == "" || current != nil && len(current.Secrets) > 0 && secret == current.Secrets[0].Secret {
		return nil
	}
	return autoscaling.FieldErrorf("webhook.secret",
		"cannot be changed by an update: rotate it, so that both secrets are valid for a while")
}

func (s notificationService) DeleteNotificationTarget(
	ctx context.Context, req *pb.DeleteNotificationTargetRequest,
) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteNotificationTarget, control.DeleteNotificationTargetRequest{
		Name: targetName(req.GetName()),
	})
}

func (s notificationService) RotateNotificationTargetSecret(
	ctx context.Context, req *pb.RotateNotificationTargetSecretRequest,
) (*pb.NotificationTarget, error) {
	return makeSecret(ctx, s.api, req, s.operations.RotateNotificationTargetSecret, control.RotateNotificationTargetSecretRequest{
		Name: targetName(req.GetName()), Secret: secretOrNew(req.GetSecret()),
	})
}

func (s notificationService) TestNotificationTarget(
	ctx context.Context, req *pb.TestNotificationTargetRequest,
) (*pb.Delivery, error) {
	return change(ctx, s.api, req, s.operations.TestNotificationTarget, control.TestNotificationTargetRequest{
		Caller: caller(ctx, req), Name: targetName(req.GetName()),
	}, answer[*autoscaling.Delivery, *pb.Delivery]{
		of: func(_ *fsm.Tx, d *autoscaling.Delivery) (*pb.Delivery, error) { return deliveryMessage(d), nil },
	})
}
