package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
)

// target adds the failed and waiting deliveries of a notification target.
func (f *finder) target(t *autoscaling.NotificationTarget) {
	name := autoscaling.NotificationTargetResource(t.Namespace, t.ID)
	counts := f.OutboxCounts(t.UID)
	if counts.Dead > 0 {
		found := Finding{
			Kind: KindDeadLetters, Severity: Error, Resource: name,
			Problem: fmt.Sprintf("%s could not be delivered to %s; no more attempts are made", countOf(counts.Dead, "event"), t.ID),
			Next:    fmt.Sprintf("dead letters are deleted after %s", formatDuration(autoscaling.DeadLetterRetention)),
			Command: asctl(t.Namespace, "notification-target", "redeliver", t.ID, "--all"),
		}
		if t.Mail != nil {
			found.Advice = "If the mail server refused a recipient, correct mail.to. A redelivery goes to all recipients, " +
				"also to those that got the message."
			found.Command = asctl(t.Namespace, "notification-target", "dead-letters", t.ID)
		}
		for d := range f.DeadLetters(t.UID) {
			found.Since, found.Cause = d.EndTime, d.LastError.String() // the oldest
			break
		}
		f.add(found)
	}
	if counts.Pending == 0 {
		return
	}
	var oldest *autoscaling.Delivery // of those that can be tried at all: the first of each lane
	for d := range f.DueDeliveries(t.UID, maxTime) {
		if oldest == nil || d.ID < oldest.ID {
			oldest = d
		}
	}
	pending := countOf(counts.Pending, "undelivered event")
	ends := fmt.Sprintf("the oldest event becomes a dead letter at %s", formatTime(oldest.GiveUp))
	switch {
	case t.Disabled:
		f.add(Finding{
			Kind: KindTargetDisabled, Severity: Warning, Resource: name,
			Problem: fmt.Sprintf("notification target %s is disabled and has %s", t.ID, pending), Cause: "a caller disabled the target",
			Next: ends, Command: asctl(t.Namespace, "notification-target", "update", t.ID, "--enabled=true"),
			Since: oldest.EventTime, Deadline: oldest.GiveUp,
		})
	case oldest.Attempts > 0:
		f.add(Finding{
			Kind: KindTargetFailing, Severity: Warning, Resource: name,
			Problem: fmt.Sprintf("notification target %s does not accept events and has %s", t.ID, pending), Cause: oldest.LastError.String(),
			Next: fmt.Sprintf("after %s, the next one is at %s; %s",
				countOf(oldest.Attempts, "failed attempt"), formatTime(max(oldest.NextTime, f.now)), ends),
			Command: asctl(t.Namespace, "notification", "test", t.ID), Since: oldest.EventTime, Deadline: oldest.GiveUp,
		})
	}
	if counts.Pending >= autoscaling.MaxPending {
		f.add(Finding{
			Kind: KindTargetFull, Severity: Error, Resource: name,
			Problem: fmt.Sprintf("notification target %s has %d undelivered events, the maximum", t.ID, counts.Pending),
			Cause:   oldest.LastError.String(),
			Next:    "new events become dead letters at once until older ones are delivered or expire",
			Command: asctl(t.Namespace, "notification", "test", t.ID), Since: oldest.EventTime,
		})
	}
}

const maxTime = autoscaling.Time(1<<63 - 1)

// orphans adds machines that have the cluster's tag but belong to no instance.
// They have no namespace, so they are findings of every namespace.
func (f *finder) orphans(namespace string) {
	if namespace == "" {
		namespace = "-"
	}
	for o := range f.Orphans() {
		machine, catalog := o.MachineID+" of provider "+o.Provider, f.Catalog(o.Provider)
		if price := catalog.Type(o.InstanceType, o.Zone).HourlyPrice; price > 0 {
			machine += ", which costs " + autoscaling.DescribePrice(price, catalog.Currency) + ","
		}
		if o.RemoveAfter == 0 {
			f.unrecorded(o, machine, namespace)
			continue
		}
		why := "has no record"
		if i := f.FindInstance(o.Instance); i != nil && !i.State.Final() {
			why = "has another one; its events say why deleting this one has failed"
		}
		f.add(Finding{
			Kind: KindOrphan, Severity: Warning, Resource: "namespaces/" + namespace,
			Problem: fmt.Sprintf("machine %s has this cluster's tag but belongs to no instance", machine),
			Cause:   fmt.Sprintf("the machine was created for instance %s, which %s", o.Instance, why),
			Next:    fmt.Sprintf("the service deletes the machine after %s", formatTime(o.RemoveAfter)),
			Since:   o.FirstSeen, Deadline: o.RemoveAfter,
		})
	}
}

// hosts adds the hosts that do not respond, and those that take no new instances for another reason.
func (f *finder) hosts() {
	for h := range f.Hosts("") {
		name := h.Provider + "/" + h.ID
		for _, c := range admission.HostConditions(f.Reader, h) {
			next := ""
			if c.Type == autoscaling.HostDegraded && h.IsBroken() {
				next = brokenHostAdvice(h)
			} else if c.Type == autoscaling.HostDrainBlocked && h.IsBought() {
				next = "it is paid for until it is empty: free what stays, or run `asctl host drain " + name + " --force`"
			}
			f.add(Finding{
				Kind: "HOST_" + string(c.Type), Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
				Problem: fmt.Sprintf("host %s is %s", name, c.Type), Cause: c.Message.String(), Command: asctl("default", "host", "describe", name),
				Next: next,
			})
		}
		f.unknownHost(h)
		f.overfullHost(h)
		f.publicHost(h)
		if h.IsSilent() {
			f.add(silentHost(f.Reader, h))
		}
	}
}

// unknownHost adds a host that the provider no longer reports while it has instances.
func (f *finder) unknownHost(h *autoscaling.Host) {
	taken, _ := f.HostUse("", h.Provider, h.ID)
	if !h.Missing || h.LostSince != 0 || taken.Instances == 0 {
		return
	}
	name := h.Provider + "/" + h.ID
	f.add(Finding{
		Kind: KindHostUnknown, Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
		Problem: fmt.Sprintf("host %s has %s, but provider %s no longer reports it",
			name, countOf(int32(taken.Instances), "instance"), h.Provider),
		Cause: "the host is not in the provider's settings", Since: h.UpdateTime,
		Next:    "its instances stay until the host is back in the settings, or until you say that it is lost",
		Command: asctl("default", "host", "lost", name),
	})
}
