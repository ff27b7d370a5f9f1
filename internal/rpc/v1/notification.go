package v1

import (
	"context"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// notificationService has the notifications of groups, and the targets that they are
// sent to.
type notificationService struct {
	pb.UnimplementedNotificationServiceServer
	children[autoscaling.Notification, *pb.Notification]
}

func newNotificationService(a *api) notificationService {
	return notificationService{children: newChildren(a, notificationKind(a.operations))}
}

func notificationKind(o control.Operations) childKind[autoscaling.Notification, *pb.Notification] {
	return childKind[autoscaling.Notification, *pb.Notification]{
		find:    control.FindNotification,
		all:     fsm.Reader.Notifications,
		id:      func(n *autoscaling.Notification) string { return n.ID },
		message: notificationMessage,
		spec:    notificationSpec,
		read:    readNotification,
		create:  o.CreateNotification,
		update:  o.UpdateNotification,
		remove:  o.DeleteNotification,
	}
}

func (s notificationService) CreateNotification(
	ctx context.Context, req *pb.CreateNotificationRequest,
) (*pb.Notification, error) {
	return s.createChild(ctx, req, req.GetNotificationId(), req.GetNotification())
}

func (s notificationService) GetNotification(
	ctx context.Context, req *pb.GetNotificationRequest,
) (*pb.Notification, error) {
	return s.getChild(ctx, req)
}

func (s notificationService) ListNotifications(
	ctx context.Context, req *pb.ListNotificationsRequest,
) (*pb.ListNotificationsResponse, error) {
	page, err := s.listChildren(ctx, req)
	return &pb.ListNotificationsResponse{Notifications: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s notificationService) UpdateNotification(
	ctx context.Context, req *pb.UpdateNotificationRequest,
) (*pb.Notification, error) {
	return s.updateChild(ctx, req, req.GetNotification())
}

func (s notificationService) DeleteNotification(
	ctx context.Context, req *pb.DeleteNotificationRequest,
) (*emptypb.Empty, error) {
	return s.deleteChild(ctx, req)
}

// notificationMessage shows a notification of the group.
func notificationMessage(r fsm.Reader, g *autoscaling.Group, n *autoscaling.Notification) *pb.Notification {
	m := notificationSpec(n)
	m.Name = autoscaling.NotificationResource(g.Namespace, g.ID, n.ID)
	m.Ari = autoscaling.NotificationARI(r.ClusterName(), g.Namespace, g.ID, n.ID)
	m.Uid = string(n.UID)
	m.CreateTime, m.UpdateTime = timestamp(n.CreateTime), timestamp(n.UpdateTime)
	m.Etag = n.Etag()
	return m
}

// notificationSpec shows the fields of a notification that callers write.
func notificationSpec(n *autoscaling.Notification) *pb.Notification {
	enabled := !n.Disabled
	return &pb.Notification{
		Labels: n.Labels, ExternalNames: n.ExternalNames, Target: n.Target, Enabled: &enabled,
		EventTypes: convertAll(n.EventTypes, func(t autoscaling.EventType) pb.Event_Type {
			return enum[pb.Event_Type](pb.Event_Type_value, string(t))
		}),
	}
}

// readNotification writes these fields into a notification of the group.
func readNotification(m *pb.Notification, group control.GroupName, n *autoscaling.Notification) error {
	target, err := localID("target", m.GetTarget(), autoscaling.NotificationTargetResource(group.Namespace, ""))
	if err != nil {
		return err
	}
	n.Labels, n.ExternalNames = m.GetLabels(), m.GetExternalNames()
	n.Target = target
	n.EventTypes = convertAll(m.GetEventTypes(), enumName[pb.Event_Type, autoscaling.EventType])
	slices.Sort(n.EventTypes)
	n.Disabled = !valueOr(m.Enabled, true)
	return nil
}
