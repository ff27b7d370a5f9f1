package redis_test

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	goredis "github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/metricsource/redis"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/test/tier"
)

var password = secret.Source{Env: "AS_TEST_PASSWORD"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, s redis.Settings) providers.MetricSource {
	t.Helper()
	if errs := s.Validate(1); errs != nil {
		t.Fatal(errs)
	}
	source, err := s.Open(providers.Dependencies{})
	must(t, err)
	return source
}

func freePort(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	return port
}

// serve starts Redis, or the program that tools/newest.sh has installed. It returns a function that runs commands there.
func serve(t *testing.T, args ...string) func(commands ...string) {
	program := cmp.Or(os.Getenv("AS_TEST_PROGRAM"), "redis-server")
	contracttest.NeedProgram(t, program, "redis-server")
	t.Setenv(password.Env, "se cret@")
	dir := contracttest.ShortDirectory(t)
	server := exec.CommandContext(t.Context(), program, append(args,
		"--bind", "127.0.0.1", "--dir", dir, "--unixsocket", dir+"/s", "--requirepass", "se cret@")...)
	must(t, server.Start())
	t.Cleanup(func() { server.Wait() })
	client := goredis.NewClient(&goredis.Options{Network: "unix", Addr: dir + "/s", Password: "se cret@", PoolSize: 1})
	t.Cleanup(func() { client.Close() })
	for deadline := time.Now().Add(time.Minute); client.Ping(t.Context()).Err() != nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s does not respond", server)
		}
	}
	return func(commands ...string) {
		for _, command := range commands {
			var words []any
			for word := range strings.SplitSeq(command, " ") {
				words = append(words, word)
			}
			must(t, client.Do(t.Context(), words...).Err())
		}
	}
}

func TestQueriesOfARealServer(t *testing.T) {
	tier.Real(t)
	port := freePort(t)
	source := open(t, redis.Settings{URL: "redis://127.0.0.1:" + port, Password: password})
	query := func(text string) (float64, error) { return source.Query(t.Context(), text) }
	t.Setenv(password.Env, "outdated")
	_, err := query("LLEN list")
	contracttest.WantError(t, err, providers.Unavailable, "refused")

	run := serve(t, "--port", port)
	run("RPUSH list a b c", "ZADD sorted 1 a 2 b", "SADD set a", "HSET hash a 1 b 2", "XADD stream * a 1", "SET text 7",
		"XADD trimmed MAXLEN 0 * a 1", "RPUSH celery\x06\x163 a", "RPUSH c++ a b", "RPUSH {a}\t+\tä a")
	contracttest.Queries(t, query, map[string]float64{
		"LLEN list": 3, "zcard sorted": 2, "SCARD set": 1, "HLEN hash": 2, "XLEN stream": 1, "LLEN absent": 0,
		"LLEN list + ZCARD sorted + LLEN absent": 5, "LLEN list+SCARD set": 4, " LLEN list\n+ SCARD set\n": 4,
		`LLEN "celery\x06\x163"`: 1, "LLEN celery\x06\x163": 1, "LLEN c++ + LLEN c++": 4, `LLEN "{a}\t+\tä"`: 1,
	}, map[string]contracttest.Failure{
		"LLEN sorted":            contracttest.Fails(providers.InvalidConfiguration, `key "sorted" is not a list`),
		"LLEN list + ZCARD text": contracttest.Fails(providers.InvalidConfiguration, `key "text" is not a sorted set`),
		"DEL list":               contracttest.Fails(providers.InvalidConfiguration, `"DEL" is not one of`),
	})
	now := time.Now()
	run(fmt.Sprintf("ZADD seconds %d a %d b", now.Unix()-1, now.Unix()+600),
		fmt.Sprintf("ZADD millis 1 a %d b %d c", now.UnixMilli()-1000, now.UnixMilli()+600_000),
		"SADD processes p1 p2 dead", "HSET p1 busy 2 info x", "HSET p2 busy 3", "SADD lists list", "SET word x")
	contracttest.Queries(t, query, map[string]float64{
		"ZDUE seconds": 1, "zdue millis 1000": 2, "ZDUE seconds+LLEN list": 4, "ZDUE absent + HSUM absent busy": 0,
		`HSUM "processes" busy + ZDUE seconds`: 6, "GET text": 7, "get absent + GET text + LLEN list": 10,
	}, map[string]contracttest.Failure{
		"GET list":            contracttest.Fails(providers.InvalidConfiguration, `key "list" is not a string`),
		"GET word":            contracttest.Fails(providers.Unavailable, "the value is not a count"),
		"HSUM lists busy":     contracttest.Fails(providers.InvalidConfiguration, "not a set of the keys of hashes"),
		"HSUM processes info": contracttest.Fails(providers.Unavailable, "not a count"),
	})
	_, missing, err := source.(providers.KeySource).QueryKeys(t.Context(), "LLEN list + LLEN a + XLEN trimmed + XLEN b")
	if err != nil || !slices.Equal(missing, []string{"a", "b"}) {
		t.Errorf("the missing keys are %q, %v", missing, err)
	}

	named := redis.Settings{URL: "redis://queue", Password: password}
	named.Namespace = "shop"
	if value, err := openNamed(t, named, port).Query(t.Context(), "LLEN list"); err != nil || value != 3 {
		t.Errorf("by a service name: %v, %v", value, err)
	}

	_, err = open(t, redis.Settings{URL: "redis://127.0.0.1:" + port}).Query(t.Context(), "LLEN list")
	contracttest.WantError(t, err, providers.Unavailable, "NOAUTH")
	t.Setenv(password.Env, "wrong")
	_, err = query("LLEN list")
	contracttest.WantError(t, err, providers.Unavailable, "WRONGPASS")
}

func TestRestrictedUserReadsAnotherDatabaseOverTLS(t *testing.T) {
	tier.Real(t)
	port := freePort(t)
	cert, key := contracttest.Certificate(t)
	run := serve(t, "--port", "0", "--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", cert)
	run("ACL SETUSER as on >other ~jobs +llen +select", "SELECT 2", "RPUSH jobs a b")
	t.Setenv(password.Env, "other")
	settings := redis.Settings{URL: "rediss://as@127.0.0.1:" + port + "/2", Password: password}
	query := func(text string) (float64, error) { return open(t, settings).Query(t.Context(), text) }
	_, err := query("LLEN jobs")
	contracttest.WantError(t, err, providers.Unavailable, "certificate")
	settings.TLS = secret.ClientFiles{CAFile: cert, CertFile: cert, KeyFile: key}
	contracttest.Queries(t, query, map[string]float64{"LLEN jobs": 2}, map[string]contracttest.Failure{
		"LLEN jobs + LLEN mail": contracttest.Fails(providers.Unavailable, "NOPERM"),
	})
}

func TestTheCertificateMustBeForTheServiceName(t *testing.T) {
	tier.Real(t)
	donor := httptest.NewTLSServer(nil) // its certificate is for example.com
	donor.Close()
	key, err := x509.MarshalPKCS8PrivateKey(donor.TLS.Certificates[0].PrivateKey)
	must(t, err)
	file := filepath.Join(t.TempDir(), "redis.pem")
	must(t, os.WriteFile(file, slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})), 0o600))
	port := freePort(t)
	run := serve(t, "--port", "0", "--tls-port", port, "--tls-cert-file", file, "--tls-key-file", file, "--tls-auth-clients", "no")
	run("RPUSH jobs a b")
	settings := redis.Settings{URL: "rediss://queue", Password: password, TLS: secret.ClientFiles{CAFile: file}}
	settings.Namespace = "shop"
	_, err = openNamed(t, settings, port).Query(t.Context(), "LLEN jobs")
	contracttest.WantError(t, err, providers.Unavailable, "not queue")
	settings.URL = "rediss://example.com"
	if value, err := openNamed(t, settings, port).Query(t.Context(), "LLEN jobs"); err != nil || value != 2 {
		t.Errorf("by the name of its certificate: %v, %v", value, err)
	}
}

// openNamed opens a source whose service has one instance, at that port.
func openNamed(t *testing.T, s redis.Settings, port string) providers.MetricSource {
	source, err := s.Open(providers.Dependencies{ServiceEndpoints: func(string, string, int32) ([]netip.AddrPort, error) {
		return []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:" + port)}, nil
	}})
	must(t, err)
	return source
}

func TestSilentServerFailsTheQuery(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err = open(t, redis.Settings{URL: "redis://" + listener.Addr().String()}).Query(ctx, "LLEN jobs")
	contracttest.WantError(t, err, providers.Unavailable, listener.Addr().String())
}

func TestInvalidQueriesAreRefused(t *testing.T) {
	source := open(t, redis.Settings{URL: "redis://127.0.0.1:1"}).(providers.KeySource)
	for query, want := range map[string]string{
		"FLUSHALL": `"FLUSHALL" is not one of`, "LLEN a + SET b": `"SET" is not one of`, "LLEN a + 1": `"1" is not one of`,
		" ": "one key", "LLEN": "one key", "LLEN a b": "one key", "LLEN a +": "one key", "LLEN a\nDEL a": "one key",
		"LLEN a - LLEN b": "one key", `LLEN "a`: "one key", "LLEN 'a'": "one key", `LLEN a\x06`: "one key",
		`LLEN "App\Jobs"`: "invalid escape", "HSUM a": "a field", "ZDUE a ms": "units", "ZDUE a 0": "units",
	} {
		if err := source.CheckQuery(query); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", query, err, want)
		}
	}
}

func TestInvalidSettingsAreRefused(t *testing.T) {
	for settings, want := range map[redis.Settings]string{
		{}: "url:", {URL: "db:6379"}: "url:", {URL: "redis://"}: "url:", {URL: "redis://db:x"}: "url:",
		{URL: "redis://:hunter2@db"}: "url:", {URL: "redis://db/jobs"}: "url:", {URL: "rediss://db?skip_verify=true"}: "url:",
		{URL: "redis://hunter2@db"}:                                       "password:",
		{URL: "redis://db", Password: secret.Source{File: "a", Env: "B"}}: "password:",
		{URL: "redis://db", TLS: secret.ClientFiles{CAFile: "a"}}:         "tls:",
		{URL: "rediss://[::1]:1", TLS: secret.ClientFiles{KeyFile: "a"}}:  "tls:",
	} {
		errs := settings.Validate(1)
		if len(errs) != 1 || !strings.HasPrefix(errs[0].Error(), want) || strings.Contains(errs[0].Error(), "hunter2") {
			t.Errorf("%+v: %v, want %q", settings, errs, want)
		}
	}
}

// Nodes compare the JSON of their settings, and each may reach Redis through its own pool.
func TestNodesMayDifferInTheURL(t *testing.T) {
	if text, err := json.Marshal(redis.Settings{URL: "redis://h1"}); err != nil || strings.Contains(string(text), "h1") {
		t.Errorf("%s, %v", text, err)
	}
}

func TestTaskThatMovesBetweenKeysCountsOnce(t *testing.T) {
	tier.Real(t)
	port := freePort(t)
	serve(t, "--port", port)("RPUSH waiting task")
	source := open(t, redis.Settings{URL: "redis://127.0.0.1:" + port, Password: password})
	worker := goredis.NewClient(&goredis.Options{Addr: "127.0.0.1:" + port, Password: "se cret@"})
	defer worker.Close()
	go func() {
		for t.Context().Err() == nil {
			worker.LMove(t.Context(), "waiting", "running", "RIGHT", "LEFT")
			worker.LMove(t.Context(), "running", "waiting", "RIGHT", "LEFT")
		}
	}()
	for range 200 {
		if tasks, err := source.Query(t.Context(), "LLEN waiting + LLEN running"); tasks != 1 || err != nil {
			t.Fatalf("one task counts as %v: %v", tasks, err)
		}
	}
}
