package plan

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// event is a notice's data: the event in the format of the API's WatchEvents.
type event struct {
	Index      string                `json:"index,omitempty"`
	Time       string                `json:"time"`
	Namespace  string                `json:"namespace"`
	Group      string                `json:"group,omitempty"`
	Type       autoscaling.EventType `json:"type"`
	Instance   string                `json:"instance,omitempty"`
	Activity   string                `json:"activity,omitempty"`
	Message    string                `json:"message,omitempty"`
	Attributes map[string]string     `json:"attributes,omitempty"`
	Subject    string                `json:"subject,omitempty"`
	State      string                `json:"state,omitempty"`
	Step       string                `json:"step,omitempty"`
	Principal  string                `json:"principal,omitempty"`
	Alert      *alertData            `json:"alert,omitempty"`
}

// Notice returns the notice that is sent for a delivery.
func Notice(c *autoscaling.Cluster, d *autoscaling.Delivery) (providers.Notice, error) {
	e := event{
		Time: d.EventTime.Std().Format(time.RFC3339Nano), Namespace: d.Namespace, Group: d.GroupID, Type: d.EventType,
		Instance: string(d.Instance), Message: d.Message.String(), Attributes: d.Details.Map(), Subject: d.Subject, Step: d.Step.String(),
		Principal: d.Principal,
	}
	if d.EventIndex != 0 {
		e.Index = strconv.FormatUint(d.EventIndex, 10)
	}
	if d.Activity != 0 {
		e.Activity = d.Activity.String()
	}
	if d.InstanceState != 0 {
		e.State = d.InstanceState.String()
	}
	title, body := noticeText(c, d)
	if d.Alert != nil {
		e.Message = body
		e.Alert = alertDataOf(d.Alert)
	}
	data, err := json.Marshal(e)
	if err != nil {
		return providers.Notice{}, err
	}
	n := providers.Notice{
		ID:     NoticeID(c, d.ID),
		Source: autoscaling.GroupARI(c.Name, d.Namespace, d.GroupID),
		Type:   NoticeType(d.EventType),
		Time:   d.EventTime.Std(),
		Data:   data,
		Alert:  d.Alert,
		Title:  title,
		Text:   body,
	}
	switch {
	case d.GroupID == "":
		n.Source = autoscaling.NotificationTargetARI(c.Name, d.Namespace, d.Subject)
	case d.Instance != "":
		n.Subject = autoscaling.InstanceARI(c.Name, d.Namespace, d.GroupID, d.Instance)
	case d.Activity != 0:
		n.Subject = autoscaling.ActivityARI(c.Name, d.Namespace, d.GroupID, d.Activity)
	}
	return n, nil
}

// NoticeID returns the id of a delivery's notice. It is the same in every attempt and
// unique over all clusters. A state that was restored from a backup reuses delivery
// numbers, but has a new incarnation.
func NoticeID(c *autoscaling.Cluster, delivery uint64) string {
	return "msg_" + string(c.Incarnation) + "_" + strconv.FormatUint(delivery, 10)
}

// NoticeType returns the CloudEvents type of an event: "as." and the event's type in
// lower case.
func NoticeType(t autoscaling.EventType) string { return "as." + strings.ToLower(string(t)) }

// Endpoint returns the address of a target with the secrets that are valid now.
func Endpoint(t *autoscaling.NotificationTarget, now autoscaling.Time) providers.Endpoint {
	if t.Mail != nil {
		return providers.Endpoint{Mail: t.Mail, Timeout: autoscaling.MailTimeout}
	}
	to := providers.Endpoint{URL: t.Webhook.URL, Timeout: t.Webhook.Timeout, Format: t.Webhook.Format, Heartbeat: t.Heartbeat != 0}
	if to.Timeout == 0 {
		to.Timeout = autoscaling.DefaultWebhookTimeout
	}
	for _, s := range t.Webhook.Secrets {
		if s.ExpireTime == 0 || now < s.ExpireTime {
			to.Secrets = append(to.Secrets, s.Secret)
		}
	}
	return to
}
