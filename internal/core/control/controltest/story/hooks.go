package story

import (
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// hook sets the named fields of a hook.
func hook(a args) autoscaling.LifecycleHook {
	h := autoscaling.DefaultLifecycleHook()
	setHook(a, &h)
	return h
}

func setHook(a args, h *autoscaling.LifecycleHook) {
	for _, t := range []autoscaling.Transition{autoscaling.TransitionLaunching, autoscaling.TransitionTerminating} {
		if a.has(string(t)) {
			h.Transition = t
		}
	}
	h.HeartbeatTimeout = a.duration("timeout", h.HeartbeatTimeout)
	if v, ok := a.named["default"]; ok {
		h.DefaultResult = autoscaling.HookResult(v)
	}
	if v, ok := a.named["job"]; ok {
		h.Job = &autoscaling.JobSpec{Command: []string{v}}
	}
	if v, ok := a.named["target"]; ok {
		h.NotificationTarget = v
	}
	if v, ok := a.named["metadata"]; ok {
		h.Metadata = v
	}
	if n, ok := a.named["bytes"]; ok {
		h.Metadata = strings.Repeat("x", int(number(n)))
	}
}

func (s *Story) hookCommand(tx *fsm.Tx, a args) (string, error) {
	switch a.Word(0) {
	case "hook":
		h, err := s.Ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{Parent: a.parent(), NewMeta: a.meta(), Record: hook(a)})
		return hookState(h, err)
	case "update-hook":
		req := controltest.EditHook(tx.Reader, a.child(), func(h *autoscaling.LifecycleHook) { setHook(a, h) })
		req.Etag = a.named["etag"]
		return hookState(s.Ops.UpdateLifecycleHook(tx, req))
	case "delete-hook":
		return "", s.Ops.DeleteLifecycleHook(tx, control.ChildRequest{Name: a.child(), Etag: a.named["etag"]})
	case "heartbeat":
		req := control.RecordLifecycleActionHeartbeatRequest{Caller: a.caller(), Group: a.group(), Hook: a.named["hook"], Activity: a.named["activity"]}
		req.Token, req.Instance = s.token(a), instanceArg(a)
		return actions(s.Ops.RecordLifecycleActionHeartbeat(tx, req))
	}
	req := control.CompleteLifecycleActionRequest{Caller: a.caller(), Group: a.group(), Hook: a.named["hook"], Activity: a.named["activity"]}
	req.Token, req.Instance, req.Result = s.token(a), instanceArg(a), autoscaling.HookResult(a.Word(2))
	return actions(s.Ops.CompleteLifecycleAction(tx, req))
}

func instanceArg(a args) string {
	if v := a.named["instance"]; v != "" {
		return Long(v)
	}
	return ""
}

// token returns the token argument. For "i1/warm" it returns the token in the newest notice of
// that instance and hook.
func (s *Story) token(a args) string {
	id, hook, ok := strings.Cut(a.named["token"], "/")
	if !ok {
		return a.named["token"]
	}
	token := ""
	for e := range s.View().Events(0) {
		if e.Type == autoscaling.EventHookWaiting && string(e.Instance) == Long(id) && e.Subject == hook {
			token = e.Details.Get("token")
		}
	}
	return token
}

func hookState(h *autoscaling.LifecycleHook, err error) (string, error) {
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("hook %s: %s within %s, else %s etag %s", h.ID, h.Transition, h.HeartbeatTimeout, h.DefaultResult, h.Etag()), nil
}

func actions(all []assess.PendingAction, err error) (string, error) {
	if err != nil {
		return "", err
	}
	var texts []string
	for _, p := range all {
		texts = append(texts, ActionText(p))
	}
	return strings.Join(texts, "; "), nil
}

// ActionText describes a pending action.
func ActionText(p assess.PendingAction) string {
	text := fmt.Sprintf("%s %s/%s #%d", p.Transition, Short(p.Instance), p.Hook, p.Activity)
	if p.Open() {
		return text + fmt.Sprintf(" until %s, at most %s, else %s", p.Deadline, p.LastDeadline.Sub(p.StartTime).Round(time.Second), p.DefaultResult)
	}
	return text + fmt.Sprintf(" %s by %s", p.Result, p.EndedBy)
}

func (s *Story) actions(id string) {
	n := 0
	for p := range assess.PendingActions(s.View().Reader, s.Group(id).UID) {
		fmt.Fprintf(&s.Out, "= %s\n", ActionText(p))
		n++
	}
	if n == 0 {
		fmt.Fprintln(&s.Out, "= nobody waits")
	}
}
