package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// NotificationTarget is a destination of notifications. It belongs to a namespace.
type NotificationTarget struct {
	Meta
	Webhook *Webhook `cbor:"10,keyasint,omitempty"`
	// Disabled targets get nothing; what is due waits until its 24 hours end.
	Disabled bool `cbor:"11,keyasint,omitempty"`

	Findings FindingSeverity `cbor:"12,keyasint,omitempty"`
	// AllNamespaces adds the findings of the cluster and of other namespaces. Only admin@* controls such a target.
	AllNamespaces bool  `cbor:"13,keyasint,omitempty"`
	Mail          *Mail `cbor:"14,keyasint,omitempty"` // in place of Webhook
	// Heartbeat is the time between two GETs of the webhook's URL. Such a target gets nothing else.
	Heartbeat time.Duration `cbor:"15,keyasint,omitempty"`
}

// Webhook is an HTTP endpoint that receives CloudEvents, signed as Standard
// Webhooks specifies.
type Webhook struct {
	URL string `cbor:"1,keyasint,omitempty"`
	// Secrets sign in this order, the newest first. After a rotation the previous
	// secret also signs until it expires. There are at most two.
	Secrets []WebhookSecret `cbor:"2,keyasint,omitempty"`
	Timeout time.Duration   `cbor:"3,keyasint,omitempty"` // of one attempt
	Format  WebhookFormat   `cbor:"4,keyasint,omitempty"`
	// URLSecret is the id of a secret in the target's namespace that holds the URL, in place of URL.
	URLSecret string `cbor:"5,keyasint,omitempty"`
	// SigningSecret is the id of such a secret that signs in place of Secrets.
	SigningSecret string `cbor:"6,keyasint,omitempty"`
}

// WebhookSecret is a signing secret. The service returns it only once, in the
// response to the call that created it.
type WebhookSecret struct {
	Secret     string `cbor:"1,keyasint,omitempty"` // "whsec_" and base64 of 24 to 64 bytes
	CreateTime Time   `cbor:"2,keyasint,omitempty" time:"history"`
	ExpireTime Time   `cbor:"3,keyasint,omitempty" time:"expiry"` // Never: it does not expire
}

// Notification subscribes a target to the events of a group.
type Notification struct {
	Meta
	Group      UID         `cbor:"10,keyasint,omitempty"`
	Target     string      `cbor:"11,keyasint,omitempty"` // id of a target in the group's namespace
	EventTypes []EventType `cbor:"12,keyasint,omitempty"` // sorted; empty: all
	Disabled   bool        `cbor:"13,keyasint,omitempty"`
}

// Wants reports whether the notification covers events of the type.
func (n *Notification) Wants(t EventType) bool {
	if n.Disabled {
		return false
	}
	for _, w := range n.EventTypes {
		if w == t {
			return true
		}
	}
	return len(n.EventTypes) == 0
}

// Delivery is one event on its way to one target: an entry of the outbox. It is
// deleted once the target has accepted it, and becomes DEAD when its time is over.
type Delivery struct {
	Target UID `cbor:"1,keyasint,omitempty"`
	// ID numbers the deliveries of a cluster in the order in which they were made;
	// those of one instance are delivered in this order. It is also the message's id.
	ID         uint64        `cbor:"2,keyasint,omitempty"`
	State      DeliveryState `cbor:"3,keyasint,omitempty"`
	Namespace  string        `cbor:"4,keyasint,omitempty"`
	GroupID    string        `cbor:"5,keyasint,omitempty"`
	Group      UID           `cbor:"6,keyasint,omitempty"`
	Instance   InstanceID    `cbor:"7,keyasint,omitempty"`
	Activity   ActivityID    `cbor:"8,keyasint,omitempty"`
	EventIndex uint64        `cbor:"9,keyasint,omitempty"` // 0: not an event of the log, e.g. a test
	EventType  EventType     `cbor:"10,keyasint,omitempty"`
	EventTime  Time          `cbor:"11,keyasint,omitempty" time:"history"`
	Subject    string        `cbor:"12,keyasint,omitempty"`
	Message    note.Note     `cbor:"13,keyasint,omitempty"`
	Details    Details       `cbor:"14,keyasint,omitempty" text:"lines"`
	// InstanceState, Step and Principal are copied from the event.
	InstanceState InstanceState `cbor:"15,keyasint,omitempty"`
	Step          Step          `cbor:"16,keyasint,omitempty"`
	Principal     string        `cbor:"17,keyasint,omitempty"`
	// Alert takes the place of Message in an alert, and in the test of a target that gets alerts.
	Alert *Alert `cbor:"30,keyasint,omitempty"`

	Attempts  int32     `cbor:"20,keyasint,omitempty"`
	NextTime  Time      `cbor:"21,keyasint,omitempty" time:"deadline"` // no attempt before it
	GiveUp    Time      `cbor:"22,keyasint,omitempty" time:"deadline"`
	LastError note.Note `cbor:"23,keyasint,omitempty"`
	EndTime   Time      `cbor:"24,keyasint,omitempty" time:"since"` // when it became DEAD
}

// IsTest reports whether the delivery is a test of its target. A test expires
// after TestPatience.
func (d *Delivery) IsTest() bool { return d.EventType == EventNotificationTest }

// DeliveryState is the progress of a delivery.
type DeliveryState string

const (
	DeliveryPending DeliveryState = "PENDING"
	DeliveryDead    DeliveryState = "DEAD"
)

// Bounds of the outbox.
const (
	DeliveryPatience    = 24 * time.Hour // from the event to the dead letter
	MaxPending          = 100_000        // per target; further events are dead letters at once
	MaxDeadLetters      = 10_000         // per target; the oldest are deleted
	DeadLetterRetention = 7 * 24 * time.Hour
	TestPatience        = time.Minute    // of a test
	SecretOverlap       = 24 * time.Hour // how long the previous secret also signs
)

// Bounds of targets and notifications.
const (
	MaxNotificationTargets = 100 // per namespace
	MaxNotifications       = 50  // per group
	MaxPendingTests        = 10  // per target
	MaxWebhookURL          = 2048
	DefaultWebhookTimeout  = 10 * time.Second
	MinWebhookTimeout      = time.Second
	MaxWebhookTimeout      = 30 * time.Second
)
