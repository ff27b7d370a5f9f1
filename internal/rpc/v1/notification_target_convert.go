package v1

import (
	"math"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// targetName reads "namespaces/{namespace}/notificationTargets/{target}".
func targetName(name string) control.NotificationTargetName {
	return control.NotificationTargetName{Namespace: segment(name, 1), ID: segment(name, 3)}
}

// notificationTargetMessage shows a target and the numbers of its deliveries.
func notificationTargetMessage(r fsm.Reader, t *autoscaling.NotificationTarget) *pb.NotificationTarget {
	m := notificationTargetSpec(t)
	m.Name = autoscaling.NotificationTargetResource(t.Namespace, t.ID)
	m.Ari = autoscaling.NotificationTargetARI(r.ClusterName(), t.Namespace, t.ID)
	m.Uid = string(t.UID)
	m.CreateTime, m.UpdateTime = timestamp(t.CreateTime), timestamp(t.UpdateTime)
	m.Etag = t.Etag()
	if w := m.GetWebhook(); w.GetSigningSecret() != "" {
		w.Secrets = nil // they do not sign
	}
	counts := r.OutboxCounts(t.UID)
	pending, dead := int32(min(counts.Pending, math.MaxInt32)), int32(min(counts.Dead, math.MaxInt32))
	m.Status = &pb.NotificationTarget_Status{Pending: &pending, DeadLetters: &dead}
	return m
}

// addOldest adds the time and the last error of the oldest delivery that waits.
func addOldest(r fsm.Reader, t *autoscaling.NotificationTarget, m *pb.NotificationTarget_Status) {
	for d := range r.Deliveries(t.UID) {
		if d.State == autoscaling.DeliveryPending {
			m.OldestTime, m.LastError = timestamp(d.EventTime), d.LastError.String()
			return
		}
	}
}

// notificationTargetSpec shows the fields of a target that callers write, without its
// secret.
func notificationTargetSpec(t *autoscaling.NotificationTarget) *pb.NotificationTarget {
	enabled := !t.Disabled
	m := &pb.NotificationTarget{
		Labels: t.Labels, ExternalNames: t.ExternalNames, Enabled: &enabled, AllNamespaces: t.AllNamespaces,
		Findings: enum[pb.NotificationTarget_Findings](pb.NotificationTarget_Findings_value, string(t.Findings)),
	}
	if t.Heartbeat != 0 {
		m.Heartbeat = duration(t.Heartbeat)
	}
	if t.Mail != nil {
		m.Kind = &pb.NotificationTarget_Mail{Mail: mailMessage(t.Mail)}
	}
	if w := t.Webhook; w != nil {
		m.Kind = &pb.NotificationTarget_Webhook{Webhook: &pb.Webhook{
			Url: w.URL, UrlSecret: w.URLSecret, SigningSecret: w.SigningSecret, Timeout: duration(w.Timeout),
			Format: enum[pb.Webhook_Format](pb.Webhook_Format_value, string(w.Format)),
			Secrets: convertAll(w.Secrets, func(s autoscaling.WebhookSecret) *pb.Webhook_SecretVersion {
				return &pb.Webhook_SecretVersion{CreateTime: timestamp(s.CreateTime), ExpireTime: timestamp(s.ExpireTime)}
			}),
		}}
	}
	return m
}

// readNotificationTarget writes these fields into a target; its secrets stay.
func readNotificationTarget(m *pb.NotificationTarget, t *autoscaling.NotificationTarget) error {
	w := m.GetWebhook()
	if w == nil && m.GetMail() == nil {
		return autoscaling.FieldErrorf("webhook", "a notification target needs one of: webhook, mail")
	}
	t.Labels, t.ExternalNames = m.GetLabels(), m.GetExternalNames()
	t.Disabled = !valueOr(m.Enabled, true)
	t.AllNamespaces = m.GetAllNamespaces()
	t.Heartbeat = durationOr(m.GetHeartbeat(), 0)
	t.Findings = ""
	if m.GetFindings() != pb.NotificationTarget_FINDINGS_UNSPECIFIED {
		t.Findings = autoscaling.FindingSeverity(m.GetFindings().String())
	}
	if w == nil {
		var err error
		t.Webhook = nil
		t.Mail, err = readMail(m.GetMail())
		return err
	}
	if w.GetSecret() != "" && w.GetSigningSecret() != "" {
		return autoscaling.FieldErrorf("webhook.secret", "cannot be set together with webhook.signing_secret: clear one of them")
	}
	t.Mail = nil
	webhook := &autoscaling.Webhook{
		URL: w.GetUrl(), URLSecret: w.GetUrlSecret(), Timeout: durationOr(w.GetTimeout(), autoscaling.DefaultWebhookTimeout),
		SigningSecret: w.GetSigningSecret(),
	}
	if w.GetFormat() > pb.Webhook_CLOUDEVENTS {
		webhook.Format = autoscaling.WebhookFormat(w.GetFormat().String())
	}
	if t.Webhook != nil {
		webhook.Secrets = t.Webhook.Secrets
	}
	t.Webhook = webhook
	return nil
}

// deliveryMessage shows an event on its way to a target.
func deliveryMessage(d *autoscaling.Delivery) *pb.Delivery {
	attempts := d.Attempts
	message := d.Message
	if d.IsAlert() {
		message = note.Text(d.Alert.Subject())
	}
	return &pb.Delivery{
		Id:    strconv.FormatUint(d.ID, 10),
		State: enum[pb.Delivery_State](pb.Delivery_State_value, string(d.State)),
		Event: eventMessage(&autoscaling.Event{
			Index: d.EventIndex, Time: d.EventTime, Type: d.EventType, Namespace: d.Namespace, GroupID: d.GroupID, Group: d.Group,
			Instance: d.Instance, Activity: d.Activity, Subject: d.Subject, State: d.InstanceState, Step: d.Step,
			Message: message, Details: d.Details, Principal: d.Principal,
		}),
		Attempts:   &attempts,
		LastError:  d.LastError.String(),
		NextTime:   timestamp(d.NextTime),
		GiveUpTime: timestamp(d.GiveUp),
		EndTime:    timestamp(d.EndTime),
	}
}
