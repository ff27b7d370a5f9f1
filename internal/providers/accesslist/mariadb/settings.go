package mariadb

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

// Settings are the keys of a provider of type "mariadb". It makes a user for each address in a MariaDB server.
// [More](../providers/mariadb.md).
//
//	mdb: {type: mariadb, dsn: {file: mdb.dsn}, lists: {shop: {template-user: app@192.0.2.1}}}
type Settings struct {
	// Data source name of the server with the database for the provider's records, such as
	// `asctl:PASSWORD@tcp(db.example:3306)/asctl`. It is read again for each change. Required.
	DSN secret.Source `json:"-" yaml:"dsn"`
	// Access lists by name. Groups name a list to be let in.
	Lists map[string]List `json:"lists"`
}

// List says which user of the server the instances of a list are.
type List struct {
	// User whose password, rights and limits the instances get, as `name@host`. The host is an
	// address that no client has, such as 192.0.2.1. Each list has another name. Required.
	TemplateUser string `json:"template-user"`
	// Namespaces whose groups may join the list. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if err := s.DSN.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("dsn: %w", err))
	}
	if len(s.Lists) == 0 {
		errs = append(errs, errors.New("lists: required"))
	}
	owners := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(s.Lists)) {
		if !autoscaling.ValidID(name) {
			errs = append(errs, fmt.Errorf("lists.%s: the name must be %s", name, autoscaling.IDSyntax))
		}
		template, err := parseAccount(s.Lists[name].TemplateUser)
		if owner := owners[template.name]; err == nil && owner != "" {
			err = fmt.Errorf("user %q already belongs to list %s", template.name, owner)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("lists.%s.template-user: %w", name, err))
			continue
		}
		owners[template.name] = name
	}
	return errs
}

// Open implements providers.Settings. It does not connect, so that a node starts without the server.
func (s *Settings) Open(providers.Dependencies) (providers.AccessList, error) { return &Lists{*s}, nil }

// account is a user of the server: a name and where it connects from.
type account struct{ name, host string }

func parseAccount(text string) (account, error) {
	at := strings.LastIndexByte(text, '@')
	if at <= 0 || at == len(text)-1 || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || strings.ContainsRune("`'\"\\%\x7f", r) }) {
		return account{}, fmt.Errorf("%q must have the form name@host, without quotes and wildcards", text)
	}
	return account{text[:at], text[at+1:]}, nil
}

// String returns the account as the server writes it in statements.
func (a account) String() string { return "`" + a.name + "`@`" + a.host + "`" }

func (a account) at(host string) account { return account{a.name, host} }

func (a account) compare(b account) int {
	return cmp.Or(strings.Compare(a.name, b.name), strings.Compare(a.host, b.host))
}
