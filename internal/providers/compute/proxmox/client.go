package proxmox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// client sends requests to any node of the cluster, which forwards those about other nodes.
type client struct {
	http    *http.Client
	urls    []string
	token   secret.Source
	current atomic.Int64 // counts the changes to the next URL
	clock   serverClock
}

// request is one call of the API. path may have a query.
type request struct {
	method      string
	path        string
	contentType string
	body        []byte
}

func form(method, path string, values url.Values) request {
	return request{method, path, "application/x-www-form-urlencoded", []byte(values.Encode())}
}

var tokenSyntax = regexp.MustCompile(`^(\S+@[\w.-]+)![\w.-]+=\S+$`)

// credentials returns the present token and its user.
func (c *client) credentials() (token, user string, err error) {
	token, err = c.token.Read()
	if err != nil {
		return "", "", providers.Errorf(providers.Unauthorized, "token: %w", err)
	}
	parts := tokenSyntax.FindStringSubmatch(token)
	if parts == nil {
		return "", "", providers.Errorf(providers.Unauthorized, "%s unless it is USER@REALM!NAME=SECRET", phrase.TokenRefused)
	}
	return token, parts[1], nil
}

func (c *client) get(ctx context.Context, path string, result any) error {
	return c.call(ctx, request{method: http.MethodGet, path: path}, result)
}

// call decodes the data of the response into result, which may be nil. After a broken connection, the next URL is used.
// The request itself goes there only if it was not sent, or has changed nothing.
func (c *client) call(ctx context.Context, r request, result any) error {
	token, _, err := c.credentials()
	if err != nil {
		return err
	}
	for range c.urls {
		turn := c.current.Load()
		var response *http.Response
		response, err = c.send(ctx, c.urls[turn%int64(len(c.urls))], token, r)
		if err == nil {
			c.clock.observe(response)
			err = decode(r, response, result)
			_ = response.Body.Close()
			if !isOutOfOrder(r, response.StatusCode) {
				return err
			}
			c.leave(turn)
			continue
		}
		isBroken := providers.ClassOf(err) != providers.Throttled && !errors.Is(err, context.Canceled)
		if isBroken {
			c.leave(turn)
		}
		if providers.ClassOf(err) != providers.Unavailable {
			break
		}
	}
	return err
}

// isOutOfOrder reports whether a node has failed a read that any node can serve, as it does without its file system.
func isOutOfOrder(r request, status int) bool {
	isAboutCluster := r.method == http.MethodGet && strings.HasPrefix(r.path, "/cluster/")
	hasFailed := status >= http.StatusInternalServerError || status == http.StatusUnauthorized
	return isAboutCluster && hasFailed
}

// leave changes to the next URL, unless another call has done so since that turn.
func (c *client) leave(turn int64) { c.current.CompareAndSwap(turn, turn+1) }

func (c *client) send(ctx context.Context, base, token string, r request) (*http.Response, error) {
	address := strings.TrimSuffix(base, "/") + "/api2/json" + r.path
	sent, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	sent.Header.Set("Authorization", "PVEAPIToken="+token)
	if len(r.body) > 0 {
		sent.Header.Set("Content-Type", r.contentType)
	}
	response, err := c.http.Do(sent)
	return response, errors.Unwrap(err) // without the URL
}

func decode(r request, response *http.Response, result any) error {
	answer := struct {
		Data    any
		Message string
		Errors  map[string]string // by parameter
	}{Data: result}
	err := json.NewDecoder(response.Body).Decode(&answer)
	if response.StatusCode != http.StatusOK {
		_, reason, _ := strings.Cut(response.Status, " ") // it may be nowhere else
		reason = strings.TrimSpace(cmp.Or(answer.Message, reason))
		for _, key := range slices.Sorted(maps.Keys(answer.Errors)) {
			reason += " " + key + ": " + strings.TrimSpace(answer.Errors[key])
		}
		return refusal(r, response.StatusCode, reason)
	}
	if err != nil {
		return providers.Errorf(providers.UnknownOutcome, "%s %s: %w", r.method, r.path, err)
	}
	if result != nil && answer.Data == nil {
		return providers.Errorf(providers.UnknownOutcome, "%s %s: the response has no data", r.method, r.path)
	}
	return nil
}

// scalar is a value that the server sends as a string or as a number, depending on its version.
type scalar string

func (s *scalar) UnmarshalJSON(data []byte) error {
	if data[0] == '"' {
		return json.Unmarshal(data, (*string)(s))
	}
	*s = scalar(data)
	return nil
}

// number returns 0 for anything else.
func (s scalar) number() float64 {
	n, _ := strconv.ParseFloat(string(s), 64)
	return n
}
