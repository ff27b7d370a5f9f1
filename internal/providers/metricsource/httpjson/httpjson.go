// Package httpjson is the metric source that takes a number from a JSON document, such as the status of a queue.
package httpjson

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/http"
	"time"

	"github.com/itchyny/gojq"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/providers/metricsource/web"
)

// Settings are the keys of a metric source of type "http-json". It reads a document from an address and takes one number
// from it.
//
//	queue: {type: http-json, url: "http://127.0.0.1:15672/api/queues/%2f/jobs", jq: .messages_ready}
type Settings struct {
	web.Settings
	// jq expression that yields the number. Required.
	JQ string `json:"jq"`
}

// Validate implements providers.Settings.
func (s *Settings) Validate(nodes int) []error {
	errs := s.Settings.Validate(nodes)
	if _, err := compile(s.JQ); err != nil {
		errs = append(errs, fmt.Errorf("jq: %w", err))
	}
	return errs
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.MetricSource, error) {
	return s.OpenWith(s.Dialer(d))
}

// OpenWith returns a source that connects only through dial, unless that is nil.
func (s *Settings) OpenWith(dial service.Dial) (providers.MetricSource, error) {
	code, err := compile(s.JQ)
	if err != nil {
		return nil, fmt.Errorf("jq: %w", err)
	}
	transport, err := s.RoundTripperWith(dial)
	if err != nil {
		return nil, err
	}
	return &source{url: s.URL, code: code, client: &http.Client{Transport: transport}, timeout: s.Timeout}, nil
}

// CheckJQ checks the syntax of an expression.
func CheckJQ(expression string) error {
	_, err := compile(expression)
	return err
}

func compile(expression string) (*gojq.Code, error) {
	if expression == "" {
		return nil, errors.New("required, such as .messages_ready")
	}
	query, err := gojq.Parse(expression)
	if err != nil {
		return nil, err
	}
	return gojq.Compile(query)
}

type source struct {
	url     string
	code    *gojq.Code
	client  *http.Client
	timeout time.Duration // of the request and the expression together
}

// maxDocument bounds the size of a document.
const maxDocument = 4 << 20

func (s *source) TakesQueries() bool { return false }

func (s *source) Query(ctx context.Context, _ string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	ctx, end := web.StartPoll(ctx)
	defer end()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, nil)
	if err != nil {
		return 0, providers.Errorf(providers.InvalidConfiguration, "%w", err)
	}
	request.Header.Set("Accept", "application/json")
	response, err := s.client.Do(request)
	if err != nil {
		return 0, web.Error(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return 0, providers.Errorf(providers.Unavailable, "the source replied %s", response.Status)
	}
	body, err := web.ReadBody(ctx, response.Body, maxDocument)
	if err != nil {
		return 0, err
	}
	var document any
	if err := json.Unmarshal(body, &document); err != nil {
		return 0, providers.Errorf(providers.Unavailable, "the reply is not JSON: %w", err)
	}
	return s.take(ctx, document)
}

// take returns the only result of the expression.
func (s *source) take(ctx context.Context, document any) (float64, error) {
	results := s.code.RunWithContext(ctx, document)
	first, ok := results.Next()
	if !ok || first == nil {
		return 0, providers.Errorf(providers.NotFound, "the jq expression yields nothing")
	}
	if err, failed := first.(error); failed {
		return 0, providers.Errorf(providers.NotFound, "jq: %w", err)
	}
	if _, more := results.Next(); more {
		return 0, providers.Errorf(providers.InvalidConfiguration, "the jq expression yields several results")
	}
	switch n := first.(type) {
	case float64:
		if !math.IsNaN(n) && !math.IsInf(n, 0) {
			return n, nil
		}
	case string:
		return 0, providers.Errorf(providers.InvalidConfiguration,
			"the jq expression yields string, not a number; if the string holds one, append | tonumber")
	case int:
		return float64(n), nil
	case *big.Int:
		value, _ := new(big.Float).SetInt(n).Float64()
		return value, nil
	}
	return 0, providers.Errorf(providers.InvalidConfiguration, "the jq expression yields %s, not a number", gojq.TypeOf(first))
}
