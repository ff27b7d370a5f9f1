package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// Error numbers of the server.
const (
	errorTooManyConnections = 1040
	errorDatabaseDenied     = 1044
	errorAccessDenied       = 1045
	errorNoSuchDatabase     = 1049
	errorShutdown           = 1053
	errorNoSuchThread       = 1094
	errorKillDenied         = 1095
	errorNoSuchUser         = 1133
	errorTableDenied        = 1142
	errorTooManyOfUser      = 1203
	errorLimitOfUser        = 1226
	errorNeedsRight         = 1227
	errorRoleDenied         = 1698
)

// session is a connection for one call. Calls are rare, and a new connection needs no care after a restart of the
// server or a change of the password.
type session struct {
	db   *sql.DB
	conn *sql.Conn
}

func connect(ctx context.Context, dsn secret.Source) (*session, error) {
	text, err := dsn.Read()
	if err != nil {
		return nil, providers.Errorf(providers.InvalidConfiguration, "dsn: %w", err)
	}
	config, err := mysql.ParseDSN(text)
	if err != nil { // the error may quote the password
		return nil, providers.Errorf(providers.InvalidConfiguration, "dsn: %s is not of the form user:password@tcp(host:port)/database", dsn)
	}
	if config.DBName == "" {
		return nil, providers.Errorf(providers.InvalidConfiguration, "dsn: %s must name a database for the provider's records", dsn)
	}
	config.MultiStatements, config.InterpolateParams, config.Logger = true, true, &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, providers.Errorf(providers.InvalidConfiguration, "dsn: %w", err)
	}
	s := &session{db: sql.OpenDB(connector)}
	if s.conn, err = s.db.Conn(ctx); err != nil {
		_ = s.db.Close() // it has no connection
		switch number(err) {
		case 0, errorTooManyConnections, errorShutdown, errorTooManyOfUser, errorLimitOfUser:
			return nil, providers.Errorf(providers.Unavailable, "%w", err)
		case errorNoSuchDatabase:
			return nil, providers.Errorf(providers.InvalidConfiguration, "%w", err)
		}
		return nil, providers.Errorf(providers.Unauthorized, "%w", err)
	}
	return s, nil
}

// close ends the session and with it the lock.
func (s *session) close() {
	_ = s.conn.Close() // nothing is left to do
	_ = s.db.Close()
}

// lock waits until no other node changes the lists. The server ends sessions that are idle for long, so that a node
// that hangs does not keep the lock.
func (s *session) lock(ctx context.Context) error {
	var resolves bool
	if err := s.conn.QueryRowContext(ctx, "select not @@skip_name_resolve").Scan(&resolves); err != nil {
		return err
	}
	if resolves {
		return providers.Errorf(providers.InvalidConfiguration,
			"the server must run with skip-name-resolve: it knows clients by name otherwise, not by address")
	}
	// The statements of a template must quote names as account does, whatever the server's settings are.
	if err := s.exec(ctx, "set session wait_timeout = 5, sql_mode = 'STRICT_ALL_TABLES', sql_quote_show_create = 1; "+tables); err != nil {
		return err
	}
	// This needs the right PROCESS. Without it the server hides the sessions that dropUsers has to end, and reports no error.
	if err := s.exec(ctx, "select count(*) from information_schema.innodb_trx"); err != nil {
		return err
	}
	for got := false; !got; {
		if err := s.conn.QueryRowContext(ctx, "select get_lock(concat('access lists of ', database()), 1)").Scan(&got); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) exec(ctx context.Context, statements string, values ...any) error {
	_, err := s.conn.ExecContext(ctx, statements, values...)
	return err
}

// dropUsers deletes users and then ends their sessions, which the server would let go on. Later sessions are left
// alone: they belong to a user that others have made, such as one for a whole network.
func (s *session) dropUsers(ctx context.Context, users []account) error {
	var names []string
	for _, user := range users {
		names = append(names, user.String())
	}
	if err := s.exec(ctx, "drop user if exists "+strings.Join(names, ", ")); err != nil {
		return err
	}
	var newest uint64
	if err := s.conn.QueryRowContext(ctx, "select max(id) from information_schema.processlist").Scan(&newest); err != nil {
		return err
	}
	places, values := placesOf(users)
	values = append(values, newest)
	for wait := time.Millisecond; ; wait = min(2*wait, 50*time.Millisecond) {
		// The column has an address and a port, such as 10.0.0.1:40000.
		sessions, err := texts(s.conn.QueryContext(ctx, `select id from information_schema.processlist
			where (user, left(host, length(host) - locate(':', reverse(host)))) in (`+places+") and id <= ?", values...))
		if err != nil || len(sessions) == 0 {
			return err
		}
		for _, id := range sessions {
			if err := s.exec(ctx, "kill "+id); err != nil && number(err) != errorNoSuchThread {
				return err
			}
		}
		if err := providers.Pause(ctx, wait); err != nil {
			return err
		}
	}
}

// texts returns the first column of a result.
func texts(rows *sql.Rows, err error) ([]string, error) {
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()
	var all []string
	for rows.Next() {
		var text string
		if err := rows.Scan(&text); err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, rows.Err()
}

// number returns the server's number of an error; 0: the error is not the server's.
func number(err error) uint16 {
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return refusal.Number
	}
	return 0
}

// classify gives an error its class and names the list. After an error of the server the call may have taken effect in
// part, and a repeat finishes it.
func classify(list string, err error) error {
	if err == nil {
		return nil
	}
	class := providers.UnknownOutcome
	if known, ok := errors.AsType[*providers.Error](err); ok {
		class = known.Class
	} else {
		switch number(err) {
		case 0:
		case errorAccessDenied, errorDatabaseDenied, errorTableDenied, errorNeedsRight, errorKillDenied, errorRoleDenied:
			class = providers.Unauthorized
		default:
			class = providers.Failed
		}
	}
	return providers.Errorf(class, "access list %s: %w", list, err)
}
