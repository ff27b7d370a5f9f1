// Package hetznertest is a fake of one project of Hetzner Cloud. It follows the API's description, and was never
// compared with the service. Its servers run nothing.
package hetznertest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"
	"golang.org/x/time/rate"
)

// Token is what a new project accepts.
const Token = "token-of-the-fake-project"

// Project is the state that tests may read and change.
type Project struct {
	Token           string
	Quota           int           // of servers
	Limit           *rate.Limiter // of requests
	SoldOut         []string      // TYPE@LOCATION
	Unsupported     []string      // TYPE@LOCATION: refused as invalid input, although it is listed
	ServerTypes     []schema.ServerType
	Durations       map[string]time.Duration      // of actions, by command
	FailNext        map[string]schema.ActionError // by command
	Requests        int
	Servers         []*Server
	PlacementGroups []schema.PlacementGroup
	// CPU returns a point of a server's metric, in which 100 is one vCPU. nil: there are no points.
	CPU func(s *Server, at time.Time) float64
	// NetworkIn and NetworkOut are like CPU, in bytes per second.
	NetworkIn, NetworkOut func(s *Server, at time.Time) float64
}

// API serves a project below /v1. It has no goroutine: actions end when someone looks.
type API struct {
	mux http.ServeMux

	mu      sync.Mutex
	project Project
	actions []*action
	lastID  int64
}

type object = map[string]any

// New returns an empty project. A server takes 15 steps to create and 8 to start, so a second is a realistic step.
func New(step time.Duration) *API {
	a := &API{lastID: 1 << 32, project: Project{
		Token: Token, Quota: 1000, Limit: rate.NewLimiter(1, 3600), FailNext: map[string]schema.ActionError{},
		ServerTypes: newServerTypes(),
		Durations: map[string]time.Duration{
			"create_server": 15 * step, "attach_to_network": 3 * step, "start_server": 8 * step,
			"shutdown_server": 5 * step, "stop_server": 2 * step, "delete_server": 5 * step,
		},
	}}
	a.routeOffers()
	a.routeServers()
	return a
}

// With calls f between two requests.
func (a *API) With(f func(*Project)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.finishActions()
	f(&a.project)
}

func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.mux.ServeHTTP(w, r) }

// RoundTrip serves a request without a network, as virtual time requires.
func (a *API) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r.Clone(r.Context()))
	return w.Result(), nil
}

func (a *API) route(pattern string, serve func(*http.Request) (int, object)) {
	a.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		a.With(func(p *Project) {
			p.Requests++
			status, body := refuse(http.StatusTooManyRequests, "rate_limit_exceeded", "limit of requests per hour reached")
			if r.Header.Get("Authorization") != "Bearer "+p.Token {
				status, body = refuse(http.StatusUnauthorized, "unauthorized", "unable to authenticate")
			} else if p.Limit.Allow() {
				status, body = serve(r)
			}
			left := int(p.Limit.Tokens())
			w.Header().Set("RateLimit-Limit", strconv.Itoa(p.Limit.Burst()))
			w.Header().Set("RateLimit-Remaining", strconv.Itoa(left))
			w.Header().Set("RateLimit-Reset", strconv.Itoa(int(time.Now().Unix())+p.Limit.Burst()-left))
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(body) // the client may have left
		})
	})
}

func refuse(status int, code, message string) (int, object) {
	return status, object{"error": schema.Error{Code: code, Message: message}}
}

func invalid(field, message string) (int, object) {
	return http.StatusUnprocessableEntity, object{"error": object{
		"code": "invalid_input", "message": fmt.Sprintf("invalid input in field '%s'", field),
		"details": object{"fields": []object{{"name": field, "messages": []string{message}}}},
	}}
}

// routeList serves the pages of a collection, which is ordered by id.
func routeList[T any](a *API, path string, all *[]T, matches func(*http.Request, T) bool) {
	a.route("GET /v1/"+path, func(r *http.Request) (int, object) {
		found := slices.DeleteFunc(append([]T{}, *all...), func(item T) bool { return !matches(r, item) })
		if r.FormValue("sort") == "id:desc" {
			slices.Reverse(found)
		}
		page, _ := strconv.Atoi(r.FormValue("page"))
		size, _ := strconv.Atoi(r.FormValue("per_page"))
		page, size = max(page, 1), min(cmp.Or(size, 25), 50)
		pages := schema.MetaPagination{Page: page, PerPage: size, PreviousPage: page - 1, TotalEntries: len(found)}
		if pages.LastPage = (len(found)-1)/size + 1; page < pages.LastPage {
			pages.NextPage = page + 1
		}
		found = found[min((page-1)*size, len(found)):min(page*size, len(found))]
		return http.StatusOK, object{strings.TrimPrefix(path, "servers/"): found, "meta": schema.Meta{Pagination: &pages}}
	})
}

// allows reports whether the request's filter, if it has one, lets the value pass.
func allows(r *http.Request, filter, value string) bool {
	return r.FormValue(filter) == "" || slices.Contains(r.Form[filter], value)
}

// selects knows the terms k, !k, k=v, k==v and k!=v.
func selects(selector string, labels map[string]string) bool {
	for term := range strings.SplitSeq(selector, ",") {
		key, want, compares := strings.Cut(strings.Replace(term, "==", "=", 1), "=")
		value, holds := labels[strings.Trim(key, "!")]
		if compares {
			holds = holds && value == want
		}
		if term != "" && holds == strings.Contains(key, "!") {
			return false
		}
	}
	return true
}
