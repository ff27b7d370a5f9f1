package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "postgres". It keeps each access list in the file pg_hba.conf of a
// PostgreSQL server, over a connection to the server. [More](../providers/postgres.md).
//
//	db: {type: postgres, dsn: {file: db.dsn}, lists: {shop: {database: shop, user: app}}}
type Settings struct {
	// Connection string of the server, such as `postgres://asctl:PASSWORD@db.example:5432/postgres`. It is
	// read again for each change. Required.
	DSN secret.Source `json:"-" yaml:"dsn"`
	// Access lists by name. Groups name a list to be let in.
	Lists map[string]List `json:"lists"`
}

// List says what the instances of a list may connect to.
type List struct {
	// Database that the instances may connect to, or `all`. Required.
	Database string `json:"database"`
	// User that they may connect as, or `all`. Required.
	User string `json:"user"`
	// How they prove to be that user: `scram-sha-256` (the default), `md5`, `pam`, `gss` or `trust`.
	AuthMethod string `json:"auth-method,omitempty"`
	// First word of the lines: `hostssl` requires TLS, `host` does not. Without the key it is `host`, but `hostssl` for
	// instances that a `hostnossl … reject` line of the file applies to.
	ConnectionType string `json:"connection-type,omitempty"`
	// Namespaces whose groups may join the list. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
}

const defaultAuthMethod = "scram-sha-256"

var (
	authMethods = []string{defaultAuthMethod, "md5", "pam", "gss", "trust"} // they need no options
)

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if err := s.DSN.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("dsn: %w", err))
	}
	if len(s.Lists) == 0 {
		errs = append(errs, errors.New("lists: required"))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Lists)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("lists.%s: the name must be %s", name, autoscaling.IDSyntax))
		}
		l := s.Lists[name]
		for _, key := range [][2]string{{"database", l.Database}, {"user", l.User}} {
			if !isName(key[1]) {
				errs = append(errs, fmt.Errorf("lists.%s.%s: %q must be a name without quotes that does not begin with /",
					name, key[0], key[1]))
			}
		}
		if l.AuthMethod != "" && !slices.Contains(authMethods, l.AuthMethod) {
			errs = append(errs, fmt.Errorf("lists.%s.auth-method: %q must be one of %s",
				name, l.AuthMethod, strings.Join(authMethods, ", ")))
		}
		if !slices.Contains([]string{"", typeHost, typeTLS}, l.ConnectionType) {
			errs = append(errs, fmt.Errorf("lists.%s.connection-type: %q must be host or hostssl", name, l.ConnectionType))
		}
	}
	return errs
}

// isName reports whether pg_hba.conf can have the text in quotes. A slash begins a regular expression even there.
func isName(text string) bool {
	return text != "" && text[0] != '/' &&
		!strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f || r == '"' })
}

// Open implements providers.Settings. It does not connect, so that a node starts without the server.
func (s *Settings) Open(providers.Dependencies) (providers.AccessList, error) { return &Lists{*s}, nil }

func (l List) method() string { return cmp.Or(l.AuthMethod, defaultAuthMethod) }
