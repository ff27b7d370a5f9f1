package autoscaling

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

const (
	maxSourceText    = 4096 // bytes of a URL, a header, a query or a jq expression
	maxSourceHeaders = 16
)

var (
	redisDatabase    = regexp.MustCompile(`^(/\d{0,9})?$`)
	sourceHeaderName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,128}$`)
)

// ValidateMetricSource checks all that does not depend on the state or on the values of secrets.
func ValidateMetricSource(s *MetricSource) error {
	var err error
	switch s.Type {
	case RedisSource:
		err = s.checkAddress()
	case SQLSource:
		err = s.checkSQL()
	case HTTPJSONSource:
		err = cmp.Or(s.checkAddress(), s.checkHeaders(), checkSourceText("jq", s.JQ))
	case PrometheusSource:
		err = cmp.Or(s.checkAddress(), s.checkHeaders())
	default:
		return FieldErrorf("redis", "a metric source needs one of: redis, sql, http_json, prometheus")
	}
	isInRange := s.Timeout >= time.Millisecond && s.Timeout <= time.Minute
	if s.Timeout != 0 && !isInRange {
		err = FieldErrorf("timeout", "%s must be from 1ms to 1m", s.Timeout)
	}
	if err != nil {
		return Within(string(s.Type), err)
	}
	return nil
}

// ParseURL reads the source's URL, which may come from a secret. Errors begin with the field, and do not quote the URL.
func (s *MetricSource) ParseURL(field, text string) (*url.URL, error) {
	schemes := []string{"http", "https"}
	if s.Type == RedisSource {
		schemes = []string{"redis", "rediss"}
	}
	u, err := url.Parse(text)
	if err != nil && strings.Contains(text, "@") {
		return nil, FieldErrorf(field, "must be a URL: percent-encode the special characters of its password, such as / as %%2F")
	}
	if err != nil || u.Hostname() == "" || !slices.Contains(schemes, u.Scheme) {
		return nil, FieldErrorf(field, "must be a URL that begins with %s://HOST or %s://HOST", schemes[0], schemes[1])
	}
	hasMore := u.RawQuery != "" || u.Fragment != "" || !redisDatabase.MatchString(u.Path)
	if s.Type == RedisSource && hasMore {
		return nil, FieldErrorf(field, "must have only the number of a database after the host, and no parameters")
	}
	return u, nil
}

func (s *MetricSource) checkAddress() error {
	if (s.URL == "") == (s.URLSecret == "") {
		return FieldErrorf("url", "exactly one of url and url_secret is required")
	}
	if s.URLSecret != "" {
		return nil
	}
	u, err := s.ParseURL("url", s.URL)
	if err != nil {
		return err
	}
	_, hasPassword := u.User.Password()
	switch {
	case u.User != nil && s.Type != RedisSource:
		return FieldErrorf("url", "must not have a user or a password: use basic_auth_secret or url_secret")
	case hasPassword:
		return FieldErrorf("url", "must not have a password: use password_secret or url_secret")
	case u.User != nil && s.PasswordSecret == "":
		return FieldErrorf("password_secret", "is required for the user in url")
	case !s.External && ValidateServiceName(u.Hostname()) != nil:
		return FieldErrorf("url", "%s is not a service name: any other host needs `external: true`, and so admin@*", u.Hostname())
	}
	return checkSourceText("url", s.URL)
}

func (s *MetricSource) checkHeaders() error {
	if s.BasicAuthSecret != "" && s.BearerTokenSecret != "" {
		return FieldErrorf("bearer_token_secret", "cannot be used with basic_auth_secret")
	}
	if len(s.Headers) > maxSourceHeaders {
		return FieldErrorf("headers", "at most %d are allowed, got %d", maxSourceHeaders, len(s.Headers))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		switch value := s.Headers[name]; {
		case !sourceHeaderName.MatchString(name):
			return FieldErrorf("headers", "%q is not the name of a header", name)
		case strings.EqualFold(name, "Authorization"):
			return FieldErrorf("headers", "Authorization is a secret: use bearer_token_secret or basic_auth_secret")
		case len(value) > maxSourceText || strings.ContainsFunc(value, unicode.IsControl):
			return FieldErrorf("headers", "%s must be one line of at most %d bytes", name, maxSourceText)
		}
	}
	return nil
}

func (s *MetricSource) checkSQL() error {
	if s.Driver != "postgres" && s.Driver != "mariadb" {
		return FieldErrorf("driver", "%q must be postgres or mariadb", s.Driver)
	}
	return cmp.Or(checkSourceText("dsn_secret", s.DSNSecret), checkSourceText("query", s.Query))
}

func checkSourceText(field, text string) error {
	switch {
	case strings.TrimSpace(text) == "":
		return FieldErrorf(field, "is required")
	case len(text) > maxSourceText:
		return FieldErrorf(field, "must have at most %d bytes, got %d", maxSourceText, len(text))
	}
	return nil
}
