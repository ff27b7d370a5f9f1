package sql

import (
	"database/sql/driver"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
)

// OpenConfined returns a source for a data source name that a tenant has written. It connects only through dial, and
// uses no file or environment variable of the node. isTrusted is whether an administrator has chosen the server.
// Errors do not quote the data source name.
func (s *Settings) OpenConfined(dsn string, dial service.Dial, isTrusted bool) (providers.MetricSource, error) {
	var connector driver.Connector
	var err error
	if s.Driver == "mariadb" {
		connector, err = confinedMariaDB(dsn, dial, isTrusted)
	} else {
		connector, err = confinedPostgres(dsn, dial)
	}
	if err != nil {
		return nil, err
	}
	return &source{settings: *s, connector: func() (driver.Connector, error) { return connector, nil }}, nil
}

// checkParameters checks the names in "a=1&b=2". It decodes none, so an escaped name is refused.
func checkParameters(query string, allowed []string) error {
	for pair := range strings.SplitSeq(query, "&") {
		if name, _, _ := strings.Cut(pair, "="); pair != "" && !slices.Contains(allowed, name) {
			return fmt.Errorf("the parameter %q is not allowed, only %s", name, strings.Join(allowed, ", "))
		}
	}
	return nil
}
