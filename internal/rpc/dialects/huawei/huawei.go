// Package huawei is the dialect of Auto Scaling in Huawei Cloud and Open Telekom Cloud, with the two calls of their
// identity service by which clients find it.
package huawei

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

// The roots of the two versions of the API.
const (
	v1 = " /autoscaling-api/v1/{project}/"
	v2 = " /autoscaling-api/v2/{project}/"
)

type (
	call  = dialects.Call
	none  = dialects.None
	table = map[string]dialects.Operation
)

var style = dialects.Style{Case: dialects.SnakeCase, Time: func(t time.Time) any { return t.Format(time.RFC3339) }}

// Dialect returns the dialect. Its operations are named by their routes. The parameters of path and query and the members
// of the body together are the members of a request.
func Dialect() *dialects.Dialect {
	operations := table{}
	for _, t := range []table{
		identityOperations(), configurationOperations(), groupOperations(), tagOperations(), instanceOperations(),
		hookOperations(), policyOperations(), taskOperations(), activityOperations(),
	} {
		maps.Copy(operations, t)
	}
	routes := slices.Sorted(maps.Keys(operations)) // "{" sorts after the letters, so a word wins over a parameter
	return &dialects.Dialect{
		Name: "huawei", Operations: operations, Style: style, Claims: claims, Fail: fail,
		Serve: func(ctx context.Context, c *call) (dialects.Response, error) {
			return serve(ctx, c, routes, operations)
		},
	}
}

func claims(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, "/autoscaling-api/") || r.URL.Path == "/v3/projects" || r.URL.Path == "/v3/auth/catalog"
}

func serve(ctx context.Context, c *call, routes []string, operations table) (dialects.Response, error) {
	route, members := match(routes, c.Request)
	if err := authenticate(ctx, c, route); err != nil {
		return dialects.Response{}, err
	}
	op, ok := operations[route]
	if !ok {
		return dialects.Response{}, dialects.Errorf(dialects.Unsupported, "the operation %.20s %.200q is not supported",
			c.Request.Method, c.Request.URL.Path)
	}
	c.Region, _ = members["project"].(string) // like a region, a project selects nothing and is echoed
	delete(members, "project")
	if err := addMembers(c, members); err != nil {
		return dialects.Response{}, err
	}
	out, err := op.Run(ctx, c, style, members)
	if err != nil {
		return dialects.Response{}, err
	}
	if !op.HasResult() {
		c.Header.Set("X-Request-Id", c.RequestID)
		return dialects.Response{Status: http.StatusNoContent}, nil
	}
	return respond(c, http.StatusOK, out), nil
}

// match returns the first route that fits a request, and its parameters; "" if there is none.
func match(routes []string, r *http.Request) (string, dialects.Members) {
	sent := strings.Split(r.Method+" "+strings.TrimSuffix(r.URL.Path, "/"), "/")
	for _, route := range routes {
		parameters := dialects.Members{}
		fits := func(part, value string) bool {
			if strings.HasPrefix(part, "{") {
				parameters[strings.Trim(part, "{}")] = value
				return value != ""
			}
			return part == value
		}
		if slices.EqualFunc(strings.Split(route, "/"), sent, fits) {
			return route, parameters
		}
	}
	return "", nil
}

// addMembers adds the members of query and body to those of the path.
func addMembers(c *call, members dialects.Members) error {
	values, err := dialects.ParseForm(c.Request.URL.RawQuery)
	if err != nil {
		return err
	}
	query, err := dialects.FormMembers(values)
	if err != nil {
		return err
	}
	data, err := c.Body()
	if err != nil {
		return err
	}
	body, err := dialects.JSONMembers(data)
	if err != nil {
		return err
	}
	for _, more := range []dialects.Members{query, body} {
		for _, name := range slices.Sorted(maps.Keys(more)) {
			earlier, twice := members[dialects.SnakeCase(name)]
			if text, ok := earlier.(string); ok && more[name] == text {
				continue // the client of Open Telekom Cloud repeats the path's id in some bodies, as ScalingPolicyId
			} else if twice {
				return dialects.Refuse(name, "must be sent once, in the path, the query or the body")
			}
			members[name] = more[name]
		}
	}
	return nil
}

func respond(c *call, status int, out any) dialects.Response {
	c.Header.Set("X-Request-Id", c.RequestID)
	body, _ := json.Marshal(style.Members(out)) // responses have only texts, bools and whole numbers
	return dialects.Response{Status: status, ContentType: "application/json", Body: body}
}

func isV2(c *call) bool { return strings.HasPrefix(c.Request.URL.Path, "/autoscaling-api/v2/") }
