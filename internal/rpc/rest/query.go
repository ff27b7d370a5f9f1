package rest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/rpc"
)

// queryParameters returns the parameters that each path takes, by HTTP method and
// pattern: the fields that are neither in the path nor in the body.
func queryParameters() map[string][]string {
	known := map[string][]string{http.MethodGet + " " + targetsPath: targetParameters}
	for _, m := range rpc.Methods() {
		rule, _ := proto.GetExtension(m.Options(), annotations.E_Http).(*annotations.HttpRule)
		if rule == nil {
			continue
		}
		for _, r := range append([]*annotations.HttpRule{rule}, rule.GetAdditionalBindings()...) {
			method, pattern := binding(r)
			known[method+" "+pattern] = parametersOf(m.Input(), pattern, r.GetBody())
		}
	}
	return known
}

func binding(r *annotations.HttpRule) (method, pattern string) {
	switch p := r.GetPattern().(type) {
	case *annotations.HttpRule_Get:
		return http.MethodGet, p.Get
	case *annotations.HttpRule_Post:
		return http.MethodPost, p.Post
	case *annotations.HttpRule_Put:
		return http.MethodPut, p.Put
	case *annotations.HttpRule_Patch:
		return http.MethodPatch, p.Patch
	case *annotations.HttpRule_Delete:
		return http.MethodDelete, p.Delete
	}
	panic("rest: an HTTP rule of a kind that is not used so far")
}

func parametersOf(input protoreflect.MessageDescriptor, pattern, body string) []string {
	if body == "*" {
		return nil
	}
	var names []string
	for i := range input.Fields().Len() {
		f := input.Fields().Get(i)
		name := string(f.Name())
		if name == body || strings.Contains(pattern, "{"+name+"=") {
			continue
		}
		names = append(names, name, f.JSONName())
	}
	return names
}

// knownQuery refuses parameters that the method does not have.
func (h *handler) knownQuery(known map[string][]string) runtime.Middleware {
	return func(next runtime.HandlerFunc) runtime.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request, path map[string]string) {
			if err := checkValues(path, r.URL.Query(), r.Header); err != nil {
				h.writeError(w, http.StatusBadRequest, rpc.RefusalStatus(err))
				return
			}
			if r.URL.RawQuery != "" {
				pattern, _ := runtime.HTTPPattern(r.Context())
				if err := checkQuery(r.URL.RawQuery, known[r.Method+" "+pattern.String()]); err != nil {
					h.writeError(w, http.StatusBadRequest, rpc.RefusalStatus(err))
					return
				}
			}
			next(w, r, path)
		}
	}
}

// repeatedParameters may be given several times.
var repeatedParameters = []string{"updateMask", "update_mask", "types"}

func checkQuery(query string, known []string) *autoscaling.Error {
	values, err := url.ParseQuery(query)
	if err != nil {
		return autoscaling.Errorf(autoscaling.InvalidArgument, "read the query parameters: %s", err)
	}
	for key, v := range values {
		if !slices.Contains(known, key) {
			return autoscaling.FieldErrorf(key, "is not a query parameter of this method")
		}
		if len(v) > 1 && !slices.Contains(repeatedParameters, key) {
			return autoscaling.FieldErrorf(key, "must be given once, not %d times", len(v))
		}
	}
	return nil
}

// checkValues refuses parameters of a path or query that are not text, which the
// gateway would write into the message unchecked, and headers that it would leave out.
func checkValues(path map[string]string, query url.Values, header http.Header) *autoscaling.Error {
	for _, name := range []string{rpc.HeaderRequestID, rpc.HeaderPrincipal, rpc.HeaderMark} {
		if err := rpc.CheckHeader(name, header.Get(name)); err != nil {
			return err
		}
	}
	for name, value := range path {
		if err := text.CheckLine(value); err != nil {
			return autoscaling.FieldErrorf(name, "%s", err)
		}
	}
	for name, values := range query {
		for _, value := range values {
			if err := text.CheckLine(value); err != nil {
				return autoscaling.FieldErrorf(name, "%s", err)
			}
		}
	}
	return nil
}
