package controltest

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// EditGroup returns a request that changes a group as edit does. A group that does not
// exist is left to the operation.
func EditGroup(r fsm.Reader, name control.GroupName, edit func(*autoscaling.GroupSpec)) control.UpdateGroupRequest {
	req := control.UpdateGroupRequest{Name: name}
	if g, err := control.FindGroup(r, name); err == nil {
		req.Labels = g.Labels
		req.ExternalNames = g.ExternalNames
		req.DialectFields = g.DialectFields
		req.Spec = *g.Settings()
		edit(&req.Spec)
	}
	return req
}

// EditConfiguration returns a request that changes a configuration as edit does.
func EditConfiguration(
	r fsm.Reader, name control.ConfigurationName, edit func(*autoscaling.Template),
) control.UpdateConfigurationRequest {
	req := control.UpdateConfigurationRequest{Name: name}
	if c, err := control.FindConfiguration(r, name); err == nil {
		req.Labels, req.ExternalNames = c.Labels, c.ExternalNames
		v := r.ConfigurationVersion(c.UID, c.Latest)
		req.Template, req.DialectFields = v.Template, v.DialectFields
		edit(&req.Template)
	}
	return req
}

// EditTarget returns a request that changes a notification target as edit does.
func EditTarget(
	r fsm.Reader, name control.NotificationTargetName, edit func(*autoscaling.NotificationTarget),
) control.UpdateNotificationTargetRequest {
	req := control.UpdateNotificationTargetRequest{Name: name}
	if t, err := control.FindNotificationTarget(r, name); err == nil {
		req.Target = *t
		edit(&req.Target)
	}
	return req
}

// EditHook returns a request that changes a lifecycle hook as edit does.
func EditHook(r fsm.Reader, name control.ChildName, edit func(*autoscaling.LifecycleHook)) control.UpdateChildRequest[autoscaling.LifecycleHook] {
	req := control.UpdateChildRequest[autoscaling.LifecycleHook]{Name: name}
	if _, h, err := control.FindLifecycleHook(r, name); err == nil {
		req.Record = *h
		edit(&req.Record)
	}
	return req
}
