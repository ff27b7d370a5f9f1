// Package promapi is a client of the query API of Prometheus that accepts only complete replies with numbers. The
// library alone reads a histogram or a missing value as 0, which looks like no load.
package promapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/web"
)

// maxReply bounds the size of a reply.
const maxReply = 16 << 20

// hints start the warnings about a query that leave its result complete. Up to Prometheus 2.53, infos are warnings too.
// Other warnings may mean that a store did not answer or that series were left out.
var hints = []string{
	"PromQL info:",
	"PromQL warning: this native histogram metric is not a",
	"PromQL warning: ratio value should be between",
}

// New returns a client for instant and range queries. Their warnings need no further check, and Error classifies their
// errors.
func New(address string, transport http.RoundTripper) (v1.API, error) {
	urls, err := api.NewClient(api.Config{Address: address})
	if err != nil {
		return nil, err
	}
	return v1.NewAPI(client{urls, &http.Client{Transport: transport}}), nil
}

// Error returns the error of a query with its class: InvalidConfiguration if the query is at fault, else Unavailable.
func Error(err error) error {
	if providers.ClassOf(err) == providers.InvalidConfiguration {
		return err
	}
	return web.Error(err)
}

type client struct {
	api.Client
	http *http.Client
}

func (c client) Do(ctx context.Context, request *http.Request) (*http.Response, []byte, error) {
	response, err := c.http.Do(request.WithContext(ctx))
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := web.ReadBody(ctx, response.Body, maxReply)
	if err == nil {
		err = check(response, body)
	}
	return response, body, err // by the status, the library repeats a refused POST as a GET
}

func check(response *http.Response, body []byte) error {
	var reply struct {
		Status, Error string
		ErrorType     v1.ErrorType
		Warnings      []string
		IsPartial     bool // VictoriaMetrics
		Data          struct {
			ResultType string
			Result     json.RawMessage
		}
	}
	err := json.Unmarshal(body, &reply)
	switch {
	case reply.Status == "error" && (reply.ErrorType == v1.ErrBadData || reply.ErrorType == v1.ErrExec):
		return providers.Errorf(providers.InvalidConfiguration, "%s", reply.Error)
	case reply.Status == "error":
		return providers.Errorf(providers.Unavailable, "the source replied %s: %s", response.Status, reply.Error)
	case response.StatusCode != http.StatusOK:
		return providers.Errorf(providers.Unavailable, "the source replied %s", response.Status)
	case err != nil:
		return providers.Errorf(providers.Unavailable, "the reply is not that of the query API: %w", err)
	case reply.IsPartial:
		return providers.Errorf(providers.Unavailable, "the reply may be incomplete: it has isPartial")
	}
	for _, warning := range reply.Warnings {
		if !slices.ContainsFunc(hints, func(hint string) bool { return strings.HasPrefix(warning, hint) }) {
			return providers.Errorf(providers.Unavailable, "the reply may be incomplete: %s", warning)
		}
	}
	switch reply.Data.ResultType {
	case "":
		return providers.Errorf(providers.Unavailable, "the reply has no result")
	case "string":
		return providers.Errorf(providers.InvalidConfiguration, "the query yields a string, not a number")
	case "vector", "matrix":
		return checkSeries(reply.Data.Result)
	}
	return nil
}

// checkSeries checks that each series has values. A value is a pair of a time and a number as text.
func checkSeries(result json.RawMessage) error {
	var all []struct {
		Value                 [2]any
		Values                [][2]any
		Histogram, Histograms []json.RawMessage
	}
	if err := json.Unmarshal(result, &all); err != nil {
		return providers.Errorf(providers.Unavailable, "the reply is not that of the query API: %w", err)
	}
	for _, series := range all {
		if len(series.Histogram)+len(series.Histograms) > 0 {
			return providers.Errorf(providers.InvalidConfiguration,
				"the query yields a native histogram, not a number; use histogram_count(), histogram_sum() or histogram_quantile()")
		}
		if series.Values == nil {
			series.Values = [][2]any{series.Value}
		}
		if slices.ContainsFunc(series.Values, func(pair [2]any) bool { return pair[1] == nil }) {
			return providers.Errorf(providers.Unavailable, "the reply has a sample without a value")
		}
	}
	return nil
}
