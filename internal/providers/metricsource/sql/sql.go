// Package sql is the metric source that asks a database, such as for the number of waiting jobs.
package sql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a metric source of type "sql". It asks a database for one number, in a read-only transaction.
//
//	jobs: {type: sql, driver: postgres, dsn: {file: jobs.dsn}, query: "select count(*) from jobs where state = 'ready'"}
type Settings struct {
	// `postgres` or `mariadb`. Required.
	Driver string `json:"driver"`
	// Source of the data source name: `postgres://user:password@host/database` or
	// `user:password@tcp(host:3306)/database`. Required.
	DSN secret.Source `json:"-" yaml:"dsn"`
	// Query that yields one row with one number. Required.
	Query string `json:"query"`
	// How long the query may take.
	Timeout time.Duration `json:"timeout"`
	service.Options
}

// SetDefaults implements the defaults of providers.Settings.
func (s *Settings) SetDefaults() { s.Timeout = 5 * time.Second }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if s.Driver != "postgres" && s.Driver != "mariadb" {
		errs = append(errs, fmt.Errorf("driver: %q must be postgres or mariadb", s.Driver))
	}
	if err := s.DSN.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("dsn: %w", err))
	}
	if strings.TrimSpace(s.Query) == "" {
		errs = append(errs, errors.New("query: required"))
	}
	if s.Timeout <= 0 || s.Timeout > time.Minute {
		errs = append(errs, fmt.Errorf("timeout: %s must be from 1ms to 1m", s.Timeout))
	}
	return append(errs, s.Check()...)
}

// Open implements providers.Settings. The database may be down.
func (s *Settings) Open(d providers.Dependencies) (providers.MetricSource, error) {
	dial := s.Dialer(d)
	return &source{settings: *s, connector: func() (driver.Connector, error) { return s.connector(dial) }}, nil
}

type source struct {
	settings  Settings
	connector func() (driver.Connector, error)
}

// connection is what both drivers implement. They are called directly: database/sql would also call them from
// goroutines of its own, where nothing can recover from a panic over a malformed reply.
type connection interface {
	driver.ConnBeginTx
	driver.ExecerContext
	driver.QueryerContext
}

func (s *source) TakesQueries() bool { return false }

// Query opens a connection of its own: there is one query in several seconds, and the data source name may have changed.
func (s *source) Query(ctx context.Context, _ string) (value float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.settings.Timeout)
	defer cancel()
	connector, err := s.connector()
	if err != nil {
		return 0, providers.Errorf(providers.InvalidConfiguration, "dsn: %w", err)
	}
	opened, err := connector.Connect(ctx)
	if err != nil {
		return 0, providers.Errorf(providers.Unavailable, "%w", err)
	}
	defer func() { _ = opened.Close() }()
	conn := opened.(connection)
	tx, err := conn.BeginTx(ctx, driver.TxOptions{ReadOnly: true})
	if err != nil {
		return 0, providers.Errorf(providers.Unavailable, "%w", err)
	}
	defer func() { _ = tx.Rollback() }()
	if s.settings.Driver == "mariadb" {
		limitStatements(ctx, conn, s.settings.Timeout)
	}
	rows, err := conn.QueryContext(ctx, s.settings.Query, nil)
	if err != nil {
		return 0, providers.Errorf(providers.Unavailable, "%w", err)
	}
	defer func() { _ = rows.Close() }()
	return number(rows)
}

// connector reads the data source name as it is now. If dial is nil, the driver uses its own.
func (s *Settings) connector(dial service.Dial) (driver.Connector, error) {
	dsn, err := s.DSN.Read()
	if err != nil {
		return nil, err
	}
	if s.Driver == "mariadb" {
		return s.mariaDBConnector(dsn, dial)
	}
	config, err := pgx.ParseConfig(dsn)
	if err != nil { // the error may quote the password
		return nil, fmt.Errorf("%s cannot be read as a connection string: check its syntax, sslmode and files", s.DSN)
	}
	return postgresConnector(config, dial), nil
}

func postgresConnector(config *pgx.ConnConfig, dial service.Dial) driver.Connector {
	// Behind PgBouncer, a named statement outlives the connection, and the next query cannot prepare it again.
	if config.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		config.DefaultQueryExecMode = pgx.QueryExecModeExec
	}
	if dial != nil {
		config.DialFunc = withCancels(dial)
		config.LookupFunc = func(_ context.Context, name string) ([]string, error) { return []string{name}, nil }
	}
	return stdlib.GetConnector(*config)
}

// withCancels also dials the addresses that the name has led to. The driver cancels a query over a second connection,
// for which it takes the peer's address of the first.
func withCancels(dial service.Dial) service.Dial {
	var peers sync.Map
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if _, isPeer := peers.Load(address); isPeer {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		conn, err := dial(ctx, network, address)
		if err == nil {
			peers.Store(conn.RemoteAddr().String(), true)
		}
		return conn, err
	}
}

func (s *Settings) mariaDBConnector(dsn string, dial service.Dial) (driver.Connector, error) {
	unreadable := fmt.Errorf("%s cannot be read as a data source name", s.DSN) // without the password
	config, err := mysql.ParseDSN(dsn)
	if err != nil {
		return nil, unreadable
	}
	config.DialFunc = dial
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, unreadable
	}
	return connector, nil
}

// limitStatements makes MariaDB or MySQL stop a query after the timeout, because their driver only closes its socket. A
// shorter limit stays. A server that has neither variable is asked without a limit.
func limitStatements(ctx context.Context, conn connection, timeout time.Duration) {
	const set = "set session %[1]s = if(@@%[1]s > 0, least(@@%[1]s, %[2]v), %[2]v)"
	limit := timeout + time.Second/2 // the client gives up first: an interrupted function may return a value
	if _, err := conn.ExecContext(ctx, fmt.Sprintf(set, "max_statement_time", limit.Seconds()), nil); err != nil {
		_, _ = conn.ExecContext(ctx, fmt.Sprintf(set, "max_execution_time", limit.Milliseconds()), nil)
	}
}

// number returns the only value of the only row.
func number(rows driver.Rows) (float64, error) {
	row := make([]driver.Value, len(rows.Columns()))
	if len(row) != 1 {
		return 0, providers.Errorf(providers.InvalidConfiguration, "the query yields %d columns, not one", len(row))
	}
	if err := rows.Next(row); errors.Is(err, io.EOF) {
		return 0, providers.Errorf(providers.NotFound, "the query yields no row")
	} else if err != nil {
		return 0, providers.Errorf(providers.Unavailable, "%w", err)
	}
	var text sql.NullString
	if err := text.Scan(row[0]); err != nil {
		return 0, providers.Errorf(providers.InvalidConfiguration, "%w", err)
	}
	if err := rows.Next(row); err == nil {
		return 0, providers.Errorf(providers.InvalidConfiguration, "the query yields several rows, not one")
	} else if !errors.Is(err, io.EOF) {
		return 0, providers.Errorf(providers.Unavailable, "%w", err)
	}
	if !text.Valid {
		return 0, providers.Errorf(providers.NotFound, "the query yields NULL; if that means 0, write coalesce(..., 0)")
	}
	value, err := strconv.ParseFloat(text.String, 64)
	if err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
		return 0, providers.Errorf(providers.InvalidConfiguration, "the query yields %q, not a number", text.String)
	}
	return value, nil
}
