package autoscaling

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
)

// ValidateNotificationTarget checks the settings of a target.
func ValidateNotificationTarget(t *NotificationTarget) error {
	switch {
	case t.Webhook != nil && t.Mail != nil:
		return FieldErrorf("mail", "cannot be set together with webhook")
	case t.Mail != nil:
		return first(validateMail(t.Mail), validateFindings(t), validateHeartbeat(t))
	case t.Webhook == nil:
		return FieldErrorf("webhook", "is required")
	}
	return first(validateWebhook(t.Webhook), validateFindings(t), validateHeartbeat(t))
}

// validateWebhookURL accepts any host: operators choose the targets, and many are
// internal. Credentials are refused, since URLs appear in logs and messages;
// receivers check the signature instead.
func validateWebhookURL(field, text string) error {
	if err := checkLength(field, text, 1, MaxWebhookURL); err != nil {
		return err
	}
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return FieldErrorf(field, "must be a URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return FieldErrorf(field, "must begin with https:// or http://")
	case u.User != nil:
		return FieldErrorf(field, "must not contain a user name or password: receivers check the signature instead")
	case u.Hostname() == "" || u.Opaque != "":
		return FieldErrorf(field, "must name a host")
	case strings.Contains(text, "#"):
		return FieldErrorf(field, "must not have a fragment: it would not be sent")
	}
	return nil
}

const (
	secretPrefix   = "whsec_"
	minSecretBytes = 24
	maxSecretBytes = 64
)

// ValidateWebhookSecret checks a signing secret. The message does not reveal it.
func ValidateWebhookSecret(field, secret string) error {
	if _, ok := WebhookKey(secret); !ok {
		return FieldErrorf(field, "is not %q followed by the base64 of %d to %d bytes", secretPrefix, minSecretBytes, maxSecretBytes)
	}
	return nil
}

// FormatWebhookSecret makes a secret out of random bytes; 32 are good.
func FormatWebhookSecret(random []byte) string {
	return secretPrefix + base64.StdEncoding.EncodeToString(random)
}

// WebhookKey returns the signing key that the secret encodes.
func WebhookKey(secret string) (key []byte, ok bool) {
	text, ok := strings.CutPrefix(secret, secretPrefix)
	if !ok {
		return nil, false
	}
	key, err := base64.StdEncoding.Strict().DecodeString(text)
	ok = err == nil && len(key) >= minSecretBytes && len(key) <= maxSecretBytes && !strings.ContainsAny(text, "\r\n")
	return key, ok
}

// ValidateNotification checks a subscription. EventTypes must be sorted.
func ValidateNotification(n *Notification) error {
	if err := first(
		checkLength("target", n.Target, 1, 63),
		checkCount("event_types", len(n.EventTypes), len(notifiable)),
	); err != nil {
		return err
	}
	for at, t := range n.EventTypes {
		if !Notifiable(t) {
			return FieldErrorf(entry("event_types", at), "%q is not an event type of groups", t)
		}
	}
	return checkUnique("event_types", n.EventTypes, func(t EventType) EventType { return t })
}

// Notifiable reports whether notifications can cover events of the type. They
// cover the events of groups.
func Notifiable(t EventType) bool {
	_, found := slices.BinarySearch(notifiable, t)
	return found
}

// NotifiableEvents returns the types that notifications can cover, sorted.
func NotifiableEvents() []EventType { return slices.Clone(notifiable) }

var notifiable = slices.Sorted(slices.Values([]EventType{
	EventGroupCreated, EventGroupUpdated, EventGroupPaused, EventGroupResumed, EventGroupDeleting, EventGroupDeleted,
	EventProcessesSuspended, EventProcessesResumed, EventDesiredChanged, EventConditionRaised, EventConditionCleared,
	EventRuleCreated, EventRuleUpdated, EventRuleDeleted,
	EventAlarmCreated, EventAlarmUpdated, EventAlarmDeleted, EventAlarmState,
	EventTaskCreated, EventTaskUpdated, EventTaskDeleted, EventTaskRun,
	EventTriggerFired, EventRequestRefused, EventActivityStarted, EventActivityEnded, EventCooldownStarted,
	EventInstanceState, EventInstanceStep, EventInstanceHealth, EventInstanceProtection,
	EventLaunchFailed, EventMachineAdopted, EventMachineLost, EventMachineReleased, EventRebalanceStarted,
	EventReconcileRequested, EventDriftRepaired, EventRefreshChanged, EventJobStarted, EventJobEnded,
	EventHookCreated, EventHookUpdated, EventHookDeleted, EventHookWaiting, EventHookHeartbeat, EventHookEnded,
	EventNotificationCreated, EventNotificationUpdated, EventNotificationDeleted, EventNotificationDead,
}))
