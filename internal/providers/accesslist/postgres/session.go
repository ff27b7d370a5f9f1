package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
)

// session is a connection for one call. Calls are rare, and a new connection needs no care after a restart of the
// server or a change of the password.
type session struct {
	conn *pgx.Conn
	name string // of pg_hba.conf
	file []byte // its content, while the session has the lock
}

func connect(ctx context.Context, dsn secret.Source) (*session, error) {
	text, err := dsn.Read()
	if err == nil && text == "" { // it would mean a server on this host
		err = fmt.Errorf("%s is empty", dsn)
	}
	if err != nil {
		return nil, providers.Errorf(providers.InvalidConfiguration, "dsn: %w", err)
	}
	config, err := pgx.ParseConfig(text)
	if err != nil { // the error may quote the password
		return nil, providers.Errorf(providers.InvalidConfiguration,
			"dsn: %s cannot be read as a connection string: check its syntax, sslmode and files", dsn)
	}
	config.DefaultQueryExecMode = pgx.QueryExecModeExec // statements run once
	conn, err := pgx.ConnectConfig(ctx, config)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && strings.HasPrefix(refusal.Code, "28") {
		return nil, providers.Errorf(providers.Unauthorized, "%w", err)
	}
	if err != nil {
		return nil, providers.Errorf(providers.Unavailable, "%w", err)
	}
	return &session{conn: conn}, nil
}

// close ends the session and with it the lock, even if ctx has ended.
func (s *session) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = s.conn.Close(ctx) // nothing is left to do
}

// lock waits until no other node changes the file, and reads it. The server ends sessions that are idle for long, so
// that a node that hangs does not keep the lock.
func (s *session) lock(ctx context.Context) error {
	const lock = "set idle_session_timeout = '5s'; select pg_advisory_lock(4702337180611)"
	if _, err := s.conn.Exec(ctx, lock); err != nil {
		return err
	}
	return s.conn.QueryRow(ctx, "select name, pg_read_binary_file(name) from current_setting('hba_file') name").
		Scan(&s.name, &s.file)
}

// replace replaces the file in one step, unless it is the same. If the server finds an error in the new file, the old
// one is put back. This does not stop with ctx, because the server would not start again with a bad file.
func (s *session) replace(ctx context.Context, file []byte, mark string) error {
	if bytes.Equal(file, s.file) {
		return nil
	}
	if err := s.checkFile(ctx, mark); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	old := s.file
	if err := s.write(ctx, file); err != nil {
		return err
	}
	if err := s.checkFile(ctx, ""); err != nil {
		return errors.Join(err, s.write(ctx, old))
	}
	return nil
}

// write has the server's host replace the file if it still has the content that was read.
func (s *session) write(ctx context.Context, file []byte) error {
	program := fmt.Sprintf(`f=$(readlink -f %s) && cp -p "$f" "$f.as" && base64 -d > "$f.as" && sync "$f.as" && `+
		`test "$(sha256sum < "$f")" = "%x  -" && mv -f "$f.as" "$f"`, shellQuoted(s.name), sha256.Sum256(s.file))
	if err := s.run(ctx, base64.StdEncoding.EncodeToString(file), program); err != nil {
		return fmt.Errorf("%s was not replaced, because another program changed it or the server may not: %w", s.name, err)
	}
	s.file = file
	return nil
}

// run runs a program on the server's host, as the server's user.
func (s *session) run(ctx context.Context, input, program string) error {
	_, err := s.conn.Exec(ctx, fmt.Sprintf("copy (select %s) to program %s", literal(input), literal(program)))
	return err
}

func (s *session) checkWritable(ctx context.Context) error {
	program := fmt.Sprintf(`cat > /dev/null; test -w "$(dirname "$(readlink -f %s)")"`, shellQuoted(s.name))
	if err := s.run(ctx, "", program); err != nil {
		return fmt.Errorf("the server may not replace %s: %w", s.name, err)
	}
	return nil
}

// checkFile returns the first error that keeps the server from loading the file. A row that has a type beside its error
// is only a warning. Lines with the mark are left out, because the provider is about to replace them.
func (s *session) checkFile(ctx context.Context, mark string) error {
	// Included files, and the column file_name, exist from version 16 on.
	rows, err := s.conn.Query(ctx, `select coalesce(to_jsonb(r) ->> 'file_name', $1), line_number, coalesce(error, 'see its log')
		from pg_hba_file_rules r where type is null order by 1, 2`, s.name)
	if err != nil {
		return err
	}
	defer rows.Close()
	lines := strings.Split(string(s.file), "\n")
	for rows.Next() {
		var number int
		var name, message string
		if err := rows.Scan(&name, &number, &message); err != nil {
			return err
		}
		if mark == "" || name != s.name || number > len(lines) || !strings.Contains(lines[number-1], mark) {
			return providers.Errorf(providers.Failed, "line %d of %s is wrong, so the server would not load the file: %s",
				number, name, message)
		}
	}
	return rows.Err()
}

// checkNames returns an error if the database or the user of a list does not exist.
func (s *session) checkNames(ctx context.Context, l List) error {
	var database, user bool
	err := s.conn.QueryRow(ctx, `select $1 = 'all' or exists (select from pg_database where datname = $1),
		$2 = 'all' or exists (select from pg_roles where rolname = $2)`, l.Database, l.User).Scan(&database, &user)
	switch {
	case err != nil:
		return err
	case !database:
		return providers.Errorf(providers.NotFound, "database %q does not exist", l.Database)
	case !user:
		return providers.Errorf(providers.NotFound, "user %q does not exist", l.User)
	}
	return nil
}

// reload has the server load the file and waits for it. The server tells its sessions to load their settings at the
// same time, so from then on it checks each new connection by the new rules.
func (s *session) reload(ctx context.Context) error {
	var before string
	if err := s.conn.QueryRow(ctx, "select pg_conf_load_time()::text").Scan(&before); err != nil {
		return err
	}
	if _, err := s.conn.Exec(ctx, "select pg_reload_conf()"); err != nil {
		return err
	}
	return s.poll(ctx, func() (done bool, err error) {
		err = s.conn.QueryRow(ctx, "select pg_conf_load_time()::text <> $1", before).Scan(&done)
		return done, err
	})
}

// endSessions ends the sessions that the addresses have by the rules of the list, and returns when they have ended.
// Later sessions are left alone: rules of others let them in. One that was accepted just before the server loaded the
// rules may begin a moment after it. After the server's clock was set back, earlier sessions seem to begin in the future.
// Only a superuser may terminate a superuser's session; no grant changes that, so such a session lingers.
func (s *session) endSessions(ctx context.Context, l List, addresses []string, partial *providers.Partial) error {
	if len(addresses) == 0 {
		return nil
	}
	return s.poll(ctx, func() (done bool, err error) {
		rows, err := s.conn.Query(ctx, `select host(client_addr), pid, coalesce(usename, ''),
			case when rolsuper and not current_setting('is_superuser')::bool then null else pg_terminate_backend(pid) end is null
			from pg_stat_activity left join pg_roles on pg_roles.oid = usesysid
			where client_addr = any ($1::text[]::inet[])
			and $2::text in ('all', datname::text) and $3::text in ('all', usename::text)
			and (backend_start < pg_conf_load_time() + interval '100 milliseconds' or backend_start > clock_timestamp())`,
			addresses, l.Database, l.User)
		if err != nil {
			return false, err
		}
		var address, user string
		var pid int
		var lingers bool
		done = true
		_, err = pgx.ForEachRow(rows, []any{&address, &pid, &user, &lingers}, func() error {
			if lingers {
				partial.Linger(address, providers.Errorf(providers.Unauthorized,
					"%s was removed, but superuser %s keeps a session from it: as a superuser, run select pg_terminate_backend(%d)",
					address, user, pid))
			}
			done = done && lingers
			return nil
		})
		return done, err
	})
}

// poll calls a function until it is done, fails, or ctx has ended.
func (s *session) poll(ctx context.Context, try func() (done bool, err error)) error {
	for wait := time.Millisecond; ; wait = min(2*wait, 50*time.Millisecond) {
		if done, err := try(); done || err != nil {
			return err
		}
		if err := providers.Pause(ctx, wait); err != nil {
			return err
		}
	}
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
	} else if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		class = providers.Failed
		if refusal.Code == "42501" { // insufficient_privilege
			class = providers.Unauthorized
		}
	}
	return providers.Errorf(class, "access list %s: %w", list, err)
}

// literal returns a text as SQL has it.
func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// shellQuoted returns a text as one word of a shell.
func shellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
