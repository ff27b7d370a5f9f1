package setup_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/asctl/as/test/rig"
)

// ledger is a client that inserts numbers by the service name db, and remembers those whose commit was acknowledged.
type ledger struct {
	config *pgx.ConnConfig
	relays *nameDialer
	stop   func()

	mu      sync.Mutex
	numbers []int
}

func (s *site) startLedger() *ledger {
	config, err := pgx.ParseConfig("postgres://postgres:" + s.on(s.You, "cat db-password") +
		"@db/shop?sslmode=disable&connect_timeout=10")
	s.must(err)
	relays := s.newNameDialer("db", "5432")
	config.LookupFunc = func(_ context.Context, name string) ([]string, error) { return []string{name}, nil }
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return relays.dial(ctx, 0) }
	ctx, cancel := context.WithCancel(s.Context())
	var writing sync.WaitGroup
	l := &ledger{config: config, relays: relays, stop: func() {
		cancel()
		writing.Wait()
	}}
	s.Cleanup(l.stop)
	writing.Go(func() { l.write(ctx) })
	return l
}

// write keeps its connection for as long as that works, as an application does.
func (l *ledger) write(ctx context.Context) {
	var conn *pgx.Conn
	insert := func(n int) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
		defer cancel()
		if conn == nil || conn.IsClosed() {
			if conn, err = pgx.ConnectConfig(ctx, l.config); err != nil {
				return err
			}
		}
		_, err = conn.Exec(ctx, "insert into ledger values ($1)", n)
		return err
	}
	for n := 1; ctx.Err() == nil; n++ {
		if insert(n) == nil {
			l.mu.Lock()
			l.numbers = append(l.numbers, n)
			l.mu.Unlock()
		}
		time.Sleep(50 * time.Millisecond)
	}
	if conn != nil {
		conn.Close(ctx)
	}
}

func (l *ledger) committed() []int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.numbers)
}

// expectAll waits for further commits, and expects all that there have been.
func (l *ledger) expectAll(s *site) {
	s.Helper()
	want := len(l.committed()) + 10
	s.must(rig.Retry(s.Context(), func() error {
		if len(l.committed()) < want {
			return errors.New("the database commits no rows")
		}
		return nil
	}))
	l.expect(s, l.committed())
}

// expect fails the test if the database lacks one of the numbers.
func (l *ledger) expect(s *site, numbers []int) {
	s.Helper()
	var lost []int
	s.must(rig.Retry(s.Context(), func() error {
		ctx, cancel := context.WithTimeout(s.Context(), 30*time.Second)
		defer cancel()
		conn, err := pgx.ConnectConfig(ctx, l.config)
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		return conn.QueryRow(ctx, "select array(select unnest($1::int[]) except select n from ledger)", numbers).Scan(&lost)
	}))
	if len(lost) > 0 {
		s.Fatalf("%d of %d committed rows are lost: %v", len(lost), len(numbers), lost)
	}
	s.Logf("the database has all %d committed rows", len(numbers))
}
