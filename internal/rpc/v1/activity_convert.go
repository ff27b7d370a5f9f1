package v1

import (
	"cmp"
	"hash/crc32"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// activityMessage shows an activity with the outcomes of its instances.
func activityMessage(r fsm.Reader, a *autoscaling.Activity) *pb.Activity {
	m := activitySummary(r, a)
	if a.ID == 0 { // nothing had to be done, and the activity is not kept
		m.Name, m.Ari, m.Uid = "", "", ""
		return m
	}
	addOutcomes(r, a, m)
	return m
}

// activitySummary shows an activity without its instances: to find them takes a walk
// over the group.
func activitySummary(r fsm.Reader, a *autoscaling.Activity) *pb.Activity {
	from, to, count, progress := a.From, a.To, a.Launches+a.Removals+a.ToLaunch+a.ToRemove, progressOf(a)
	updated := max(a.StartTime, a.LastTime, a.LastServed, a.EndTime)
	m := &pb.Activity{
		Name:       autoscaling.ActivityResource(a.Namespace, a.GroupID, a.ID),
		Ari:        autoscaling.ActivityARI(r.ClusterName(), a.Namespace, a.GroupID, a.ID),
		Uid:        string(autoscaling.ActivityUID(a.ID)),
		CreateTime: timestamp(a.StartTime),
		UpdateTime: timestamp(updated),
		Etag: fingerprint(int64(updated), int64(len(a.Status)), int64(a.Repeats), int64(a.Launches+a.ToLaunch), int64(a.Removals+a.ToRemove), int64(a.LaunchesDone),
			int64(a.LaunchesFailed), int64(a.LaunchesCancelled), int64(a.RemovalsDone), int64(a.RemovalsCancelled), int64(len(a.Notes)), int64(len(a.Victims))),
		Group:           autoscaling.GroupResource(a.Namespace, a.GroupID),
		Kind:            enum[pb.Activity_Kind](pb.Activity_Kind_value, string(a.Kind)),
		Status:          enum[pb.Activity_Status](pb.Activity_Status_value, string(a.Status)),
		Trigger:         triggerMessage(&a.Trigger),
		Cause:           a.Cause.String(),
		FromCapacity:    &from,
		ToCapacity:      &to,
		Count:           &count,
		Configuration:   configurationVersionMessage(r, a.Namespace, a.Configuration, a.Version),
		ProgressPercent: &progress,
		Reason:          string(a.Reason),
		Message:         a.Message.String(),
		Notes:           convertAll(a.Notes, note.Note.String),
		NoteKinds:       convertAll(a.Notes, noteKindMessage),
		IsRestore:       a.Move.IsRestore,
		OtherGroups:     moves.OtherGroups(r, a),
		LastTime:        timestamp(a.LastTime),
		StartTime:       timestamp(a.StartTime),
		EndTime:         timestamp(a.EndTime),
		Victims: convertAll(a.Victims, func(v autoscaling.Victim) *pb.Activity_Victim {
			return &pb.Activity_Victim{Instance: autoscaling.InstanceResource(a.Namespace, a.GroupID, v.Instance), Why: v.Why.String()}
		}),
		Violations: convertAll(a.Violations, func(v autoscaling.Violation) *pb.Activity_Violation {
			return &pb.Activity_Violation{Field: v.Field, Reason: string(cmp.Or(v.Reason, a.Reason)), Message: v.Message.String()}
		}),
	}
	if a.AwaitsMove() {
		m.Etag = fingerprint(int64(a.RemovalsDone), int64(crc32.ChecksumIEEE([]byte(a.Message))))
	}
	if a.Decision != nil {
		m.Decision = ruleDecisionMessage(a.Decision)
	}
	if a.Status == autoscaling.ActivityRejected {
		repeats := max(a.Repeats, 1)
		m.Repeats = &repeats
	}
	if len(a.Balancers) > 0 || len(a.AccessLists) > 0 {
		m.Attachments = &pb.Attachments{
			Balancers: convertAll(a.Balancers, func(b autoscaling.BalancerRef) *pb.BalancerAttachment {
				weight := b.Weight
				return &pb.BalancerAttachment{Provider: b.Provider, Pool: b.Pool, Port: b.Port, Weight: &weight}
			}),
			AccessLists: convertAll(a.AccessLists, func(l autoscaling.AccessListRef) *pb.AccessListAttachment {
				return &pb.AccessListAttachment{Provider: l.Provider, List: l.List}
			}),
		}
	}
	return m
}

func noteKindMessage(n note.Note) *pb.Activity_NoteKind {
	return &pb.Activity_NoteKind{Code: n.Code(), IsWarning: n.IsWarning()}
}

func ruleDecisionMessage(d *autoscaling.Decision) *pb.Activity_Decision {
	return &pb.Activity_Decision{
		Winner: d.Winner, Clamp: d.Clamp,
		Recommendations: convertAll(d.Recommendations, func(r autoscaling.Recommendation) *pb.Activity_Decision_Recommendation {
			return &pb.Activity_Decision_Recommendation{
				Rule: r.Rule, Value: &r.Value, Load: &r.Load, Forecast: &r.Forecast, Reserve: &r.Reserve, Recommendation: &r.Capacity,
			}
		}),
	}
}

func triggerMessage(t *autoscaling.Trigger) *pb.Activity_Trigger {
	return &pb.Activity_Trigger{
		Kind:      enum[pb.Activity_Trigger_Kind](pb.Activity_Trigger_Kind_value, string(t.Kind)),
		Source:    t.Source,
		Rule:      t.Rule,
		Principal: t.Principal,
		RequestId: t.RequestID,
	}
}

// progressOf returns the percentage of an activity's instances that have ended.
func progressOf(a *autoscaling.Activity) int32 {
	switch a.Status {
	case autoscaling.ActivityInProgress:
	case autoscaling.ActivityRejected:
		return 0
	default:
		return 100
	}
	if a.Kind == autoscaling.MoveVolume {
		return a.Move.Percent
	}
	all := int64(a.Launches) + int64(a.Removals) + int64(a.ToLaunch) + int64(a.ToRemove)
	if all == 0 {
		return 0
	}
	ended := int64(a.LaunchesDone) + int64(a.LaunchesFailed) + int64(a.LaunchesCancelled) + int64(a.RemovalsDone) + int64(a.RemovalsCancelled)
	return min(int32(100*ended/all), 99) // a deletion also waits for the instances of earlier activities
}

// addOutcomes lists the instances of an activity, at most MaxOutcomes: the recorded
// outcomes and, while the activity runs, the state of those in the group.
func addOutcomes(r fsm.Reader, a *autoscaling.Activity, m *pb.Activity) {
	m.Instances = convertAll(a.Outcomes, func(o autoscaling.Outcome) *pb.Activity_InstanceEntry { return outcomeMessage(a, o) })
	if a.Status != autoscaling.ActivityInProgress || a.Launches+a.Removals == 0 {
		return
	}
	for i := range liveParticipants(r, a) {
		if len(m.Instances) >= autoscaling.MaxOutcomes {
			return
		}
		if o, ok := outcomeSoFar(a, i); ok {
			m.Instances = append(m.Instances, outcomeMessage(a, o))
		}
	}
	for i := range r.FinalInstances(a.Group) { // newest end first
		if len(m.Instances) >= autoscaling.MaxOutcomes || i.EndTime < a.StartTime {
			return
		}
		if o, ok := outcomeSoFar(a, i); ok {
			m.Instances = append(m.Instances, outcomeMessage(a, o))
		}
	}
}

// liveParticipants returns instances that are not final, among them all that have a part in
// the running activity. Responses to capacity requests are made while the writer waits, so it reads a
// whole group only if the activity does not name all that it removes or brings back.
func liveParticipants(r fsm.Reader, a *autoscaling.Activity) iter.Seq[*autoscaling.Instance] {
	if int(a.Removals) > len(a.Victims) || a.Kind == autoscaling.ExitStandby {
		return r.Instances(a.Group)
	}
	return func(yield func(*autoscaling.Instance) bool) {
		for _, v := range a.Victims {
			if i := r.Instance(a.Group, v.Instance); i != nil && i.Leaving == a.ID && !i.State.Final() && !yield(i) {
				return
			}
		}
		for i := range assess.LaunchCandidates(r, a) {
			if i.Leaving != a.ID && !yield(i) {
				return
			}
		}
	}
}

// outcomeSoFar returns the progress of an instance in a running activity; false if the
// instance has no part in it.
func outcomeSoFar(a *autoscaling.Activity, i *autoscaling.Instance) (autoscaling.Outcome, bool) {
	o := autoscaling.Outcome{Instance: i.ID, State: i.State, EndTime: i.EndTime, Status: autoscaling.OutcomeInProgress}
	if i.ParkMode != "" && a.HasOutcome(i.ID) {
		return o, false // recorded when it reached the warm pool
	}
	switch a.ID {
	case i.Moving:
		o.Direction, o.StartTime, o.Cause = autoscaling.DirectionDetach, a.StartTime, i.StatusReason
		if a.Kind == autoscaling.ExitStandby {
			o.Direction = autoscaling.DirectionAttach
		}
	case i.Leaving:
		o.Direction, o.StartTime, o.Cause = autoscaling.DirectionTerminate, assess.LeftAt(i), i.StatusReason
		if i.State == autoscaling.Detaching || i.State == autoscaling.Detached || i.OnlyReleased() {
			o.Direction = autoscaling.DirectionDetach
		}
		if i.State.Final() {
			o.Status = autoscaling.OutcomeSuccessful
		}
	case i.Activity:
		o.Direction, o.StartTime, o.Error = autoscaling.DirectionLaunch, max(i.CreateTime, a.StartTime), i.Failure()
		if i.Origin == autoscaling.OriginAttached {
			o.Direction = autoscaling.DirectionAttach
		}
		switch {
		case i.Served:
			o.Status = autoscaling.OutcomeSuccessful
		case i.Failure() != "":
			o.Status = autoscaling.OutcomeFailed
		case !i.Arriving():
			o.Status = autoscaling.OutcomeCancelled
		}
	default:
		return o, false
	}
	return o, true
}

func outcomeMessage(a *autoscaling.Activity, o autoscaling.Outcome) *pb.Activity_InstanceEntry {
	progress := int32(100)
	if o.Status == autoscaling.OutcomeInProgress {
		progress = lifeProgress(o.Direction, o.State)
	}
	return &pb.Activity_InstanceEntry{
		Uid:             string(autoscaling.InstanceUID(o.Instance)),
		Instance:        autoscaling.InstanceResource(a.Namespace, a.GroupID, o.Instance),
		Direction:       enum[pb.Activity_InstanceEntry_Direction](pb.Activity_InstanceEntry_Direction_value, string(o.Direction)),
		Status:          enum[pb.Activity_Status](pb.Activity_Status_value, string(o.Status)),
		ProgressPercent: &progress,
		StartTime:       timestamp(o.StartTime),
		EndTime:         timestamp(o.EndTime),
		Cause:           o.Cause.String(),
		Description:     describe(a, o),
		Error:           o.Error.String(),
	}
}

// lifeProgress returns the percentage of its way that an instance has made, by its
// state.
func lifeProgress(d autoscaling.Direction, s autoscaling.InstanceState) int32 {
	first, last := autoscaling.Initial, autoscaling.InService
	switch {
	case s == autoscaling.Detaching || s == autoscaling.EnteringStandby: // halfway
		return 50
	case d == autoscaling.DirectionTerminate || d == autoscaling.DirectionDetach:
		first, last = autoscaling.Terminating, autoscaling.Terminated
	}
	if s < first || s > last {
		return 0
	}
	return 100 * int32(s-first) / int32(last-first)
}

// describe returns a sentence about an instance in an activity.
func describe(a *autoscaling.Activity, o autoscaling.Outcome) string {
	switch a.Kind {
	case autoscaling.EnterStandby:
		if o.Direction == autoscaling.DirectionDetach {
			return "Putting instance " + string(o.Instance) + " on standby."
		}
	case autoscaling.ExitStandby:
		if o.Direction == autoscaling.DirectionAttach {
			return "Putting instance " + string(o.Instance) + " back into service."
		}
	}
	switch o.Direction {
	case autoscaling.DirectionTerminate:
		return "Terminating instance " + string(o.Instance) + "."
	case autoscaling.DirectionAttach:
		return "Attaching instance " + string(o.Instance) + "."
	case autoscaling.DirectionDetach:
		return "Detaching instance " + string(o.Instance) + "."
	}
	return "Launching instance " + string(o.Instance) + "."
}
