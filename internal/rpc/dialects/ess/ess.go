// Package ess is the dialect of Alibaba Cloud's Auto Scaling, in the API versions 2014-08-28 and 2022-02-22.
//
// One set of structs serves both versions. Their fields have the names of 2022. The tag "in" has the singular that 2014
// uses in requests, and the tag "item" the name under which it wraps a list in responses.
package ess

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
)

const (
	version2014 = "2014-08-28"
	version2022 = "2022-02-22"
)

type (
	call  = dialects.Call
	none  = dialects.None
	table = map[string]dialects.Operation
)

// Dialect returns the dialect. Its operations are named by their action.
func Dialect() *dialects.Dialect {
	operations := table{}
	for _, t := range []table{
		groupOperations(), attachmentOperations(), configurationOperations(), ruleOperations(), taskOperations(),
		alarmOperations(), instanceOperations(), hookOperations(), {"DescribeScalingActivities": dialects.Op(describeActivities)},
	} {
		maps.Copy(operations, t)
	}
	return &dialects.Dialect{
		Name: "ess", Operations: operations, Claims: claims, Fail: fail,
		Serve: func(ctx context.Context, c *call) (dialects.Response, error) { return serve(ctx, c, operations) },
	}
}

// claims takes every form, since AccessKeyId may be in the body.
func claims(r *http.Request) bool {
	return r.URL.Path == "/" && (strings.HasPrefix(r.Header.Get("Authorization"), "ACS3-") || r.URL.Query().Has("AccessKeyId") ||
		r.Method == http.MethodPost && strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded"))
}

func serve(ctx context.Context, c *call, operations table) (dialects.Response, error) {
	r, err := readRequest(c)
	if err != nil {
		return dialects.Response{}, err
	}
	if err := c.Authenticate(ctx, r.Signature); err != nil {
		return dialects.Response{}, err
	}
	op, ok := operations[r.Operation]
	switch {
	case r.version != version2014 && r.version != version2022:
		return dialects.Response{}, dialects.Refuse("Version", "must be %s or %s", version2014, version2022).WithCode("InvalidVersion")
	case !ok:
		return dialects.Response{}, dialects.Errorf(dialects.Unsupported, "the operation %.100q is not supported", r.Operation)
	}
	members, err := r.members(c)
	if err != nil {
		return dialects.Response{}, err
	}
	style := dialects.Style{WrapLists: r.version == version2014, Time: func(t time.Time) any { return t.Format("2006-01-02T15:04Z") }}
	out, err := op.Run(ctx, c, style, members)
	if err != nil {
		return dialects.Response{}, err
	}
	return respond(c, http.StatusOK, style.Members(out)), nil
}

// members returns the members of the operation, and takes the region from the parameters.
func (r request) members(c *call) (dialects.Members, error) {
	members, err := dialects.FormMembers(r.parameters)
	if err != nil {
		return nil, err
	}
	if err := only("Format", r.parameters.Get("Format"), "JSON"); err != nil {
		return nil, err
	}
	c.Region = r.parameters.Get("RegionId")
	delete(members, "Format")
	delete(members, "RegionId")
	// In 2014 this one member is either a name or a list of names.
	if names, ok := members["ScalingGroupName"].(dialects.Members); ok && members["ScalingGroupNames"] == nil {
		members["ScalingGroupNames"] = names
		delete(members, "ScalingGroupName")
	}
	if strings.HasPrefix(r.Operation, "Describe") { // a filter by an unknown id matches nothing
		return members, nil
	}
	return members, checkIDs(members)
}

func respond(c *call, status int, members dialects.Members) dialects.Response {
	members["RequestId"] = c.RequestID
	c.Header.Set("X-Acs-Request-Id", c.RequestID)
	body, _ := json.Marshal(members) // the state has no numbers that JSON lacks
	return dialects.Response{Status: status, ContentType: "application/json;charset=utf-8", Body: body}
}

// only refuses a member that was sent with another value than those that are supported.
func only(member, value string, supported ...string) error {
	if value == "" || slices.ContainsFunc(supported, func(s string) bool { return strings.EqualFold(s, value) }) {
		return nil
	}
	return dialects.Refuse(member, "must be %s; %.100q is not supported", strings.Join(supported, " or "), value)
}

// setWord sets a native value from a member that was sent.
func setWord[T comparable](to *T, words dialects.Enum[T], member, word string) (err error) {
	if word != "" {
		*to, err = words.Parse(member, word)
	}
	return err
}
