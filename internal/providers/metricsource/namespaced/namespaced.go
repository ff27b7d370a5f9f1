// Package namespaced polls the metric sources that are resources of a namespace, with the code of the nodes' sources.
//
// An editor chooses both the settings and the program that replies, so neither is trusted. Every connection comes from
// one dialer, which knows only the namespace's service names. No setting names a file, and no reply decides how much
// memory or time a poll takes.
package namespaced

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
	"github.com/asctl/as/internal/providers/metricsource/prometheus"
	"github.com/asctl/as/internal/providers/metricsource/redis"
	"github.com/asctl/as/internal/providers/metricsource/sql"
	"github.com/asctl/as/internal/providers/metricsource/web"
)

const (
	maxFailure = 600 // characters of an error
	minHidden  = 6   // hiding a shorter value would garble other words
)

// Source is what one poll needs. Nothing is kept between polls, so each uses the current record and secrets.
type Source struct {
	Record  *autoscaling.MetricSource
	Secrets map[string]string // the values, by id
	Node    providers.Dependencies
}

// Poll returns the value, and the keys of the query that do not exist. Its error is one line that viewers may read.
func (s Source) Poll(ctx context.Context, query string) (value float64, missing []string, err error) {
	defer func() {
		if cause := recover(); cause != nil { // drivers trust their servers
			err = fmt.Errorf("the reply is malformed: %v", cause)
		}
		if err != nil {
			err = errors.New(s.describe(err))
		}
	}()
	source, err := s.open()
	if err != nil {
		return 0, nil, err
	}
	return providers.QuerySource(ctx, source, query)
}

func (s Source) timeout() time.Duration {
	return cmp.Or(s.Record.Timeout, autoscaling.DefaultSourceTimeout)
}

func (s Source) open() (providers.MetricSource, error) {
	r := s.Record
	if r.Type == autoscaling.SQLSource {
		settings := sql.Settings{Driver: r.Driver, Query: r.Query, Timeout: s.timeout()}
		source, err := settings.OpenConfined(strings.TrimSpace(s.Secrets[r.DSNSecret]), s.dial, r.External)
		if err != nil {
			return nil, fmt.Errorf("secret %s: %w", r.DSNSecret, err)
		}
		return source, nil
	}
	u, err := s.url()
	if err != nil {
		return nil, err
	}
	switch r.Type {
	case autoscaling.RedisSource:
		return redis.OpenConfined(u, s.Secrets[r.PasswordSecret], s.dial)
	case autoscaling.HTTPJSONSource:
		settings := httpjson.Settings{Settings: s.webSettings(*u), JQ: strictJQ(r)}
		return settings.OpenWith(s.dial)
	default:
		settings := prometheus.Settings{Settings: s.webSettings(*u)}
		return settings.OpenWith(s.dial)
	}
}

// strictJQ makes `PATH | length` fail if the document lacks the path. For jq that is 0, which would scale a group in.
// An explicit null stays 0, since many programs write an empty list so.
func strictJQ(r *autoscaling.MetricSource) string {
	rest, takesLength := strings.CutSuffix(strings.TrimSpace(r.JQ), "length")
	path, hasPath := strings.CutSuffix(strings.TrimSpace(rest), "|")
	if !takesLength || !hasPath || r.RunsProgram() {
		return r.JQ
	}
	return fmt.Sprintf(`path(%s) as $p
		| if $p == [] or getpath($p) != null or (getpath($p[:-1]) | . != null and has($p[-1]))
		then getpath($p) | length
		else error("the document has nothing at \($p)") end`, path)
}

func (s Source) url() (*url.URL, error) {
	if id := s.Record.URLSecret; id != "" {
		return s.Record.ParseURL("secret "+id, strings.TrimSpace(s.Secrets[id]))
	}
	return s.Record.ParseURL("url", s.Record.URL)
}

// webSettings turns the credentials into a header, which a redirect to another address does not get.
func (s Source) webSettings(u url.URL) web.Settings {
	headers := map[string]string{}
	maps.Copy(headers, s.Record.Headers)
	login := s.Secrets[s.Record.BasicAuthSecret]
	if login == "" && u.User != nil {
		password, _ := u.User.Password()
		login = u.User.Username() + ":" + password
	}
	if token := s.Secrets[s.Record.BearerTokenSecret]; token != "" {
		headers["Authorization"] = "Bearer " + token
	} else if login != "" {
		headers["Authorization"] = "Basic " + base64.StdEncoding.EncodeToString([]byte(login))
	}
	u.User = nil
	return web.Settings{URL: u.String(), Timeout: s.timeout(), Headers: headers}
}

// describe returns an error as one short line, without the credentials that a server may have repeated.
func (s Source) describe(failure error) string {
	_, password, _ := strings.Cut(s.Secrets[s.Record.BasicAuthSecret], ":")
	hidden := append(slices.Sorted(maps.Values(s.Secrets)), password)
	if u, err := s.url(); err == nil {
		password, _ := u.User.Password()
		hidden = append(hidden, password, u.RawQuery)
	}
	text := failure.Error()
	if errors.Is(failure, context.DeadlineExceeded) {
		text = fmt.Sprintf("no reply within %s: %s", s.timeout(), text)
	}
	for _, value := range hidden {
		if len(value) >= minHidden {
			text = strings.ReplaceAll(text, value, "***")
		}
	}
	text = strings.ToValidUTF8(fmt.Sprintf("%.*s", maxFailure, text), "?")
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}
