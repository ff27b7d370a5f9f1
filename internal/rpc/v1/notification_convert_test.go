package v1

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const ops = ns + "/notificationTargets/ops"

func webhook() *pb.NotificationTarget {
	return &pb.NotificationTarget{Kind: &pb.NotificationTarget_Webhook{Webhook: &pb.Webhook{Url: "https://hooks.example.com/as"}}}
}

func TestNotificationTargetsComeBackAsTheyWere(t *testing.T) {
	secrets := []autoscaling.WebhookSecret{{Secret: "whsec_x", CreateTime: 1, ExpireTime: 2}}
	want := autoscaling.NotificationTarget{
		Meta: autoscaling.Meta{Labels: labels, ExternalNames: labels}, Disabled: true,
		Webhook:  &autoscaling.Webhook{URL: "https://hooks.example.com", Timeout: 3 * time.Second, Secrets: secrets},
		Findings: autoscaling.FindingsWarning, AllNamespaces: true, Heartbeat: time.Minute,
	}
	want.Webhook.Format = autoscaling.FormatSlack
	want.Webhook.URLSecret = "url"
	want.Webhook.SigningSecret = "signing"
	got := autoscaling.NotificationTarget{Webhook: &autoscaling.Webhook{Secrets: secrets}}
	m := notificationTargetSpec(&want)
	if err := readNotificationTarget(m, &got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if strings.Contains(m.String(), "whsec_x") {
		t.Errorf("the secret is shown: %v", m)
	}
	got = autoscaling.NotificationTarget{}
	if err := readNotificationTarget(webhook(), &got); err != nil || got.Disabled || got.Webhook.Timeout != 10*time.Second || got.Webhook.Secrets != nil {
		t.Errorf("defaults: %+v %v", got, err)
	}
	full := want
	full.Meta = autoscaling.Meta{UID: "u", ID: "ops", Namespace: "default", Labels: labels, ExternalNames: labels, CreateTime: 1, UpdateTime: 2, Revision: 3}
	wantFull(t, notificationTargetMessage(emptyReader, &full), "webhook.secret", "webhook.secrets", "mail", "status.last_error", "status.oldest_time")

	want.Webhook = nil
	want.Mail = &autoscaling.Mail{Server: "smtp://mail.example", User: "u", PasswordSecret: "p", From: "a@mail.example", To: []string{"b@mail.example"}}
	if err := readNotificationTarget(notificationTargetSpec(&want), &got); err != nil || !cmp.Equal(want, got) {
		t.Errorf("%s %v", cmp.Diff(want, got), err)
	}
}

func TestNotificationsComeBackAsTheyWere(t *testing.T) {
	want := autoscaling.Notification{
		Meta: autoscaling.Meta{Labels: labels, ExternalNames: labels}, Disabled: true, Target: "ops", EventTypes: autoscaling.NotifiableEvents(),
	}
	var got autoscaling.Notification
	if err := readNotification(notificationSpec(&want), webName, &got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	err := readNotification(&pb.Notification{Target: ops, EventTypes: []pb.Event_Type{pb.Event_LAUNCH_FAILED, pb.Event_GROUP_PAUSED}}, webName, &got)
	if err != nil || got.Disabled || got.Target != "ops" || !slices.Equal(got.EventTypes, []autoscaling.EventType{autoscaling.EventGroupPaused, autoscaling.EventLaunchFailed}) {
		t.Errorf("defaults: %+v %v", got, err)
	}
	if readNotification(&pb.Notification{Target: "namespaces/other/notificationTargets/ops"}, webName, &got) == nil {
		t.Error("a target of another namespace was taken")
	}
	full := want
	full.Meta = autoscaling.Meta{UID: "u", ID: "all", Namespace: "default", Labels: labels, ExternalNames: labels, CreateTime: 1, UpdateTime: 2, Revision: 3}
	wantFull(t, notificationMessage(emptyReader, webGroup(), &full))
}

func TestDeliveriesShowTheirEvent(t *testing.T) {
	m := deliveryMessage(&autoscaling.Delivery{
		ID: 7, State: autoscaling.DeliveryDead, Namespace: "default", GroupID: "web", Instance: "i-1", Activity: 3, EventIndex: 9,
		EventType: autoscaling.EventInstanceStep, EventTime: 1, Subject: "s", Message: "m", Details: autoscaling.NewDetails("rule", "ari:as:main:default:rule/web/add"),
		InstanceState: autoscaling.Pending, Step: autoscaling.StepCreate, Principal: "cert:alice", Attempts: 2, NextTime: 3, GiveUp: 4, LastError: "e", EndTime: 5,
	})
	wantFull(t, m)
	wantFull(t, m.GetEvent())
}
