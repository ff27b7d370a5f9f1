// Package redis is the metric source that reads the lengths of queues from Redis or Valkey.
package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/trust/secret"
)

const timeout = 5 * time.Second

var urlPattern = regexp.MustCompile(`^rediss?://([^:@/]+@)?[^:@/?#][^@/?#]*(/\d*)?$`)

// Settings are the keys of a metric source of type "redis". It reads the lengths of keys from Redis or Valkey.
//
//	queues: {type: redis, url: "redis://10.0.0.11:6379", password: {file: redis-password}}
type Settings struct {
	// `redis://[USER@]HOST[:PORT][/DATABASE]`, or `rediss://` for TLS. It may differ between nodes. Required.
	URL string `json:"-" yaml:"url"`
	// Source of the password.
	Password secret.Source `json:"-" yaml:"password"`
	// Certificates for `rediss://`. Without `ca-file`, the host's authorities are trusted.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	service.Options
}

// Validate implements providers.Settings. It does not quote the URL, which may contain a password.
func (s *Settings) Validate(int) (errs []error) {
	hasPassword := s.Password != secret.Source{}
	switch options, err := redis.ParseURL(s.URL); {
	case err != nil || !urlPattern.MatchString(s.URL):
		errs = append(errs, errors.New("url: must be redis[s]://[USER@]HOST[:PORT][/DATABASE], without the password"))
	case options.TLSConfig == nil && s.TLS != secret.ClientFiles{}:
		errs = append(errs, errors.New("tls: needs a url that begins with rediss://"))
	case options.Username != "" && !hasPassword:
		errs = append(errs, errors.New("password: required for the user in url"))
	}
	if err := s.Password.Validate(); err != nil && hasPassword {
		errs = append(errs, fmt.Errorf("password: %w", err))
	}
	if (s.TLS.CertFile == "") != (s.TLS.KeyFile == "") {
		errs = append(errs, errors.New("tls: cert-file and key-file belong together"))
	}
	return append(errs, s.Check()...)
}

// Open implements providers.Settings. It does not connect, since the server may be an instance of this cluster.
func (s *Settings) Open(d providers.Dependencies) (providers.MetricSource, error) {
	options, err := optionsOf(s.URL)
	if err != nil {
		return nil, err
	}
	if options.TLSConfig != nil {
		options.TLSConfig, err = secret.ClientTLS(s.TLS)
	}
	if dial := s.Dialer(d); dial != nil {
		options.Dialer = withTLS(dial, options.TLSConfig)
	}
	return &source{options: *options, password: s.Password}, err
}

// disableLogging keeps the library from printing each failure that it returns.
var disableLogging = sync.OnceFunc(logging.Disable)

func optionsOf(url string) (*redis.Options, error) {
	disableLogging()
	options, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	options.Protocol, options.DisableIdentity, options.ContextTimeoutEnabled = 2, true, true
	options.MaxRetries, options.DialerRetries = -1, 1 // the next query is the retry
	return options, nil
}

// withTLS adds the handshake, which the library leaves to a dialer that is not its own. config may be nil.
func withTLS(dial service.Dial, config *tls.Config) service.Dial {
	if config == nil {
		return dial
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		name, _, _ := net.SplitHostPort(address) // dial has checked it
		named := config.Clone()
		named.ServerName = cmp.Or(named.ServerName, name)
		secured := tls.Client(conn, named)
		if err := secured.HandshakeContext(ctx); err != nil {
			_ = conn.Close()
			return nil, err
		}
		return secured, nil
	}
}

type source struct {
	options  redis.Options
	password secret.Source
}

func (s *source) TakesQueries() bool { return true }

func (s *source) CheckQuery(query string) error {
	_, err := parse(query)
	return err
}

func (s *source) Query(ctx context.Context, query string) (float64, error) {
	sum, _, err := s.QueryKeys(ctx, query)
	return sum, err
}

// QueryKeys opens a connection of its own: the password may have changed, and an idle one would delay a pool's drain.
func (s *source) QueryKeys(ctx context.Context, query string) (sum float64, missing []string, err error) {
	terms, err := parse(query)
	options := s.options
	if err == nil && s.password != (secret.Source{}) {
		options.Password, err = s.password.Read()
	}
	if err != nil {
		return 0, nil, providers.Errorf(providers.InvalidConfiguration, "%w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client := redis.NewClient(&options)
	defer client.Close()
	replies := ask(ctx, client, terms)
	for n, t := range terms {
		length, err := t.count(ctx, client, replies[n])
		if redis.HasErrorPrefix(err, "WRONGTYPE") {
			return 0, nil, providers.Errorf(providers.InvalidConfiguration,
				"key %q is not a %s, which %s needs", t.key, keyTypes[t.command], t.command)
		} else if err != nil {
			return 0, nil, providers.Errorf(providers.Unavailable, "%s %q at %s: %w", t.command, t.key, options.Addr, err)
		}
		sum += float64(length)
		// Only a stream exists while it is empty.
		isStream := t.command == "XLEN" && client.Type(ctx, t.key).Val() != "none"
		if length == 0 && !isStream && t.countsAll() {
			missing = append(missing, t.key)
		}
	}
	return sum, missing, nil
}
