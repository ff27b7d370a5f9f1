package resource

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Notifications send events of their group to a target.
var Notifications = &Kind{
	Noun:       "notification",
	Manifest:   "Notification",
	Collection: "notifications",
	Parent:     Groups,
	Message:    &pb.Notification{},
	Short:      "Subscriptions that send events of a group to a target",
	Example:    Example{Name: "web/ends", Create: "--target ops --event-type ACTIVITY_ENDED", Update: "--enabled=false"},
	Fields: []Field{
		{Flag: "target", Path: "target", Of: NotificationTargets,
			Usage: "notification `target` that receives the events"},
		{Flag: "event-type", Path: "event_types", Usage: "`type` of events to send, such as ACTIVITY_ENDED; may be repeated (default: all)"},
		{Flag: "enabled", Path: "enabled", Usage: "whether events are sent (default true)"},
		labelsField,
	},
	Columns: append([]output.Column{
		output.Col("NAME", func(n *pb.Notification) string { return ShortName(n.Name) }),
		output.Col("TARGET", func(n *pb.Notification) string { return output.Last(n.Target) }),
		output.Col("EVENT-TYPES", func(n *pb.Notification) string {
			if len(n.EventTypes) == 0 {
				return "all"
			}
			return join(n.EventTypes, pb.Event_Type.String)
		}),
		output.Col("ENABLED", func(n *pb.Notification) string { return enabled(n.Enabled) }),
		output.ColAt("AGE", func(n *pb.Notification, now time.Time) string { return output.Age(n.CreateTime, now) }),
	}, output.InWide(
		output.Col("ARI", func(n *pb.Notification) string { return n.Ari }),
	)...),
}

// NotificationTargets receive notifications.
var NotificationTargets = &Kind{
	Noun:       "notification-target",
	Manifest:   "NotificationTarget",
	Collection: "notificationTargets",
	Message:    &pb.NotificationTarget{},
	Short:      "Webhooks and mail servers that receive notifications and alerts",
	Example:    Example{Name: "ops", Create: "--url https://ops.example/as", Update: "--webhook-timeout 5s"},
	Fields: []Field{
		{Flag: "url", Path: "webhook.url", FromFile: true, Trimmed: true,
			Usage: "`URL` of a webhook, or smtp://USER@HOST:PORT or smtps://… for mail; @FILE reads it from a file. " +
				"With --findings or --heartbeat, that of a webhook is stored as a secret"},
		{Flag: "url-secret", Path: "webhook.url_secret", Of: Secrets, Usage: "`secret` that holds the webhook's URL, in place of --url"},
		{Flag: "format", Path: "webhook.format", Usage: "`format` of a webhook's messages (default CLOUDEVENTS)"},
		{Flag: "findings", Path: "findings", Usage: "least `severity` of the findings of doctor that the target is told"},
		{Flag: "all-namespaces", Path: "all_namespaces",
			Usage: "tell it the findings of nodes, hosts, certificates and all namespaces (default: if you have admin@*)"},
		{Flag: "heartbeat", Path: "heartbeat", Usage: "`interval` of a GET of the URL while the cluster has a working leader"},
		{Flag: "to", Path: "mail.to", Usage: "`address` that mail is sent to; may be repeated"},
		{Flag: "from", Path: "mail.from", Usage: "`address` that mail is sent from (default: the user, at the domain of the first --to)"},
		{Flag: "user", Path: "mail.user", Usage: "`user` of the mail server (default: that of --url)"},
		{Flag: "password-secret", Path: "mail.password_secret", Of: Secrets, Usage: "`secret` that holds the password of the mail server"},
		{Flag: "ca", Path: "mail.ca_cert", FromFile: true, Usage: "`@FILE` with the certificate of the mail server's private authority"},
		{Flag: "secret", Path: "webhook.secret", FromFile: true, Trimmed: true, CreateOnly: true,
			Usage: "signing `secret`, whsec_ and base64 of 24 to 64 bytes; @FILE reads it from a file (default: a new one, shown once)"},
		{Flag: "signing-secret", Path: "webhook.signing_secret", Of: Secrets,
			Usage: "stored `secret` that holds the signing secret, in place of --secret"},
		{Flag: "webhook-timeout", Path: "webhook.timeout", Usage: "time that an attempt may take (default 10s)"},
		{Flag: "enabled", Path: "enabled", Usage: "whether events are sent; if not, they wait (default true)"},
		labelsField,
	},
	describe: describeNotificationTarget,
	Columns: append([]output.Column{
		output.Col("NAME", func(t *pb.NotificationTarget) string { return ShortName(t.Name) }),
		output.Col("URL", targetURL),
		output.Col("ENABLED", func(t *pb.NotificationTarget) string { return enabled(t.Enabled) }),
		output.ColAt("AGE", func(t *pb.NotificationTarget, now time.Time) string { return output.Age(t.CreateTime, now) }),
	}, output.InWide(
		output.Col("TIMEOUT", func(t *pb.NotificationTarget) string { return output.Span(t.GetWebhook().GetTimeout()) }),
		output.Col("SECRETS", func(t *pb.NotificationTarget) string { return count(int32(len(t.GetWebhook().GetSecrets()))) }),
		output.Col("PENDING", func(t *pb.NotificationTarget) string { return count(t.GetStatus().GetPending()) }),
		output.Col("DEAD", func(t *pb.NotificationTarget) string { return count(t.GetStatus().GetDeadLetters()) }),
		output.Col("LAST-ERROR", func(t *pb.NotificationTarget) string { return output.Line(t.GetStatus().GetLastError()) }),
		output.Col("ARI", func(t *pb.NotificationTarget) string { return t.Ari }),
		output.Col("FORMAT", targetFormat),
		output.Col("FINDINGS", targetFindings),
	)...),
}

func describeNotificationTarget(d *output.Description, m proto.Message) {
	t := m.(*pb.NotificationTarget)
	d.Fact("Name", t.Name)
	d.Fact("ARI", t.Ari)
	d.Fact("UID", t.Uid)
	d.Fact("Enabled", YesNo(t.Enabled == nil || *t.Enabled))
	d.Fact("URL", targetURL(t))
	describeSending(d, t)
	if w := t.GetWebhook(); w != nil {
		d.Fact("Timeout", output.Span(w.Timeout))
	}
	d.Fact("Pending", count(t.GetStatus().GetPending()))
	d.Fact("Dead letters", count(t.GetStatus().GetDeadLetters()))
	d.When("Oldest pending", t.GetStatus().GetOldestTime())
	d.Fact("Last error", t.GetStatus().GetLastError())
	d.Fact("Labels", labels(t.Labels))
	d.When("Created", t.CreateTime)
	d.When("Updated", t.UpdateTime)
	var rows [][]string
	for _, s := range t.GetWebhook().GetSecrets() {
		validity := "the current one"
		if s.ExpireTime != nil {
			validity = "signs until " + output.Time(s.ExpireTime)
		}
		rows = append(rows, []string{"created " + output.Time(s.CreateTime), validity})
	}
	d.Table("Secrets", rows)
}

// Deliveries are the events on their way to a target. "notification-target deliveries" lists them.
var Deliveries = &Kind{
	Noun:       "delivery",
	Collection: "deliveries",
	Parent:     NotificationTargets,
	Message:    &pb.Delivery{},
	ListLimit:  50,
	Columns:    deliveryColumns,
}

// DeadLetters are the deliveries that failed for good. "notification-target dead-letters" lists them.
var DeadLetters = &Kind{
	Noun:       "dead-letter",
	Collection: "deadLetters",
	Parent:     NotificationTargets,
	Message:    &pb.Delivery{},
	ListLimit:  50,
	Columns:    deliveryColumns,
}

var deliveryColumns = append([]output.Column{
	output.Col("ID", func(d *pb.Delivery) string { return d.Id }),
	output.Col("STATE", func(d *pb.Delivery) string { return d.State.String() }),
	output.Col("TIME", func(d *pb.Delivery) string { return output.Time(d.GetEvent().GetTime()) }),
	output.Col("GROUP", func(d *pb.Delivery) string { return d.GetEvent().GetGroup() }),
	output.Col("INSTANCE", func(d *pb.Delivery) string { return d.GetEvent().GetInstance() }),
	output.Col("EVENT", func(d *pb.Delivery) string { return d.GetEvent().GetType().String() }),
	output.Col("ATTEMPTS", func(d *pb.Delivery) string { return count(d.Attempts) }),
	output.Col("LAST-ERROR", func(d *pb.Delivery) string { return output.Line(d.LastError) }),
}, output.InWide(
	output.ColAt("NEXT-IN", func(d *pb.Delivery, now time.Time) string { return output.Until(d.NextTime, now) }),
	output.ColAt("GIVES-UP-IN", func(d *pb.Delivery, now time.Time) string { return output.Until(d.GiveUpTime, now) }),
	output.Col("DEAD-SINCE", func(d *pb.Delivery) string { return output.Time(d.EndTime) }),
	output.Col("MESSAGE", func(d *pb.Delivery) string { return output.Line(d.GetEvent().GetMessage()) }),
)...)
