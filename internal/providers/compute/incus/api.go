package incus

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// classes go by the message: an operation's error has no code, and most others have 500. The first match counts.
var classes = []struct {
	class providers.Class
	words *regexp.Regexp
}{
	{providers.NotFound, regexp.MustCompile(`Instance not found`)},
	{providers.Conflict, regexp.MustCompile(`(?i)(entry|instance( "[^"]*")?) already exists`)},
	{providers.Throttled, regexp.MustCompile(`is busy running`)},
	{providers.QuotaExceeded, regexp.MustCompile(`Reached maximum`)},
	{providers.OutOfCapacity, regexp.MustCompile(`(?i)no space left|out of space|no suitable cluster|is evacuated`)},
	{providers.InvalidConfiguration, regexp.MustCompile(
		`(?i)(image|profile|project|network|group)[^:]* (not found|not provided|doesn't)|invalid devices`)},
}

func classify(message string, otherwise error) error {
	for _, c := range classes {
		if c.words.MatchString(message) {
			err := providers.Errorf(c.class, "%s", message)
			err.RetryAfter = time.Second
			return err
		}
	}
	return otherwise
}

// call sends a request in the project, and decodes the metadata of the response.
func (p *platform) call(ctx context.Context, method, path string, body, result any) error {
	_, err := p.callIf(ctx, "", method, path, body, result)
	return err
}

// callIf is call for a resource that still has the ETag, unless that is empty. It returns the ETag of the response.
func (p *platform) callIf(ctx context.Context, etag, method, path string, body, result any) (string, error) {
	response, err := p.send(ctx, etag, method, path, body)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	return response.Header.Get("ETag"), decode(method+" "+path, response, result)
}

// maxText bounds a response that is not JSON. The metrics of a machine take about 10 KiB.
const maxText = 64 << 20

// text returns a response that is not JSON, unless it is an error.
func (p *platform) text(ctx context.Context, path string) (string, error) {
	response, err := p.send(ctx, "", http.MethodGet, path, nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		return "", decode("GET "+path, response, nil)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxText))
	if err != nil {
		return "", providers.Errorf(providers.UnknownOutcome, "GET %s: %w", path, err)
	}
	return string(text), nil
}

func (p *platform) send(ctx context.Context, etag, method, path string, body any) (*http.Response, error) {
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body) // plain data always encodes
	}
	r, err := http.NewRequestWithContext(ctx, method, p.base+"/1.0"+path, bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	query := r.URL.Query()
	query.Set("project", p.settings.Project)
	r.URL.RawQuery = query.Encode()
	r.Header.Set("Content-Type", "application/json")
	if etag != "" {
		r.Header.Set("If-Match", etag)
	}
	response, err := p.client.Do(r)
	return response, errors.Unwrap(err) // without the URL
}

func decode(request string, response *http.Response, result any) error {
	var answer struct {
		Error    string
		Code     int `json:"error_code"` // a wait sends its HTTP status before it knows the outcome
		Metadata json.RawMessage
	}
	err := json.NewDecoder(response.Body).Decode(&answer)
	switch {
	case answer.Error != "":
		return classify(answer.Error, cloud.StatusError(answer.Code, answer.Error))
	case response.StatusCode >= http.StatusBadRequest:
		return cloud.StatusError(response.StatusCode, "")
	case err != nil:
		return providers.Errorf(providers.UnknownOutcome, "%s: %w", request, err)
	}
	return json.Unmarshal(answer.Metadata, result)
}

// operation is a change in the background. The server forgets it five seconds after its end.
type operation struct {
	ID, Description, Err string
	Resources            struct{ Instances []string }
	Metadata             map[string]any
}

// urls returns those of the instances that the operation changes. From version 6.7 on, LXD has them in the metadata.
func (o operation) urls() []string {
	entity, _ := o.Metadata["entity_url"].(string)
	return append([]string{entity}, o.Resources.Instances...)
}

func failure(message string) error {
	return classify(message, providers.Errorf(providers.Failed, "%s", message))
}

// operations are those of the project, on all members.
type operations struct{ Pending, Running, Success, Failure []operation }

func (o operations) runs(verb, name string) bool {
	return find(o.Pending, verb, name).ID != "" || find(o.Running, verb, name).ID != ""
}

func find(all []operation, verb, name string) operation {
	isNamed := func(url string) bool { return strings.Contains(url+"?", "/instances/"+name+"?") }
	for _, o := range all {
		if o.Description == verb+" instance" && slices.ContainsFunc(o.urls(), isNamed) {
			return o
		}
	}
	return operation{}
}

// harmless are the errors of a change that is done already, and of a wait that ends before its operation.
var harmless = regexp.MustCompile(`is already (running|stopped)|^context deadline exceeded`)

// change starts an operation, and waits a little for its error.
func (p *platform) change(ctx context.Context, method, url string, body any) error {
	var o operation
	err := p.call(ctx, method, url, body, &o)
	if err == nil {
		err = p.call(ctx, http.MethodGet, "/operations/"+o.ID+"/wait?timeout=10", nil, &o)
		// Incus reports the failure of an operation as one of the wait. The operation itself tells them apart.
		if err != nil && providers.ClassOf(err) == providers.UnknownOutcome {
			_ = p.call(ctx, http.MethodGet, "/operations/"+o.ID, nil, &o) // otherwise the outcome stays unknown
		}
	}
	if o.Err != "" {
		err = failure(o.Err)
	}
	if err != nil && harmless.MatchString(err.Error()) {
		return nil
	}
	return err
}
