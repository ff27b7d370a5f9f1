package dumps_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// redisPassword is the value of WORKER_PASSWORD, too.
const redisPassword = "it's set"

// redisServer is a real Redis or Valkey. Its scripts find only BusyBox and the server's programs, as on Alpine.
type redisServer struct {
	server
	directory, port string
	command         []string
	process         *exec.Cmd
}

// startRedis takes a command in which PORT stands for a free one.
func startRedis(t *testing.T, family string, command ...string) *redisServer {
	contracttest.NeedProgram(t, family+"-server", family+"-server")
	contracttest.NeedProgram(t, "busybox", "busybox-static")
	bin := t.TempDir()
	const link = `busybox --install -s "$0" && ln -s "$(dirname "$(readlink -f "$(command -v "$1-server")")")/$1-cli" "$(command -v "$1-server")" "$0"`
	s := &redisServer{server: server{T: t, Database: dumps.Redis}, directory: t.TempDir(), port: freePortBeforeAnother(t)}
	s.run([]string{"sh", "-c", link, bin, family}, "")
	s.env = []string{"PATH=" + bin}
	for _, word := range command {
		s.command = append(s.command, strings.ReplaceAll(word, "PORT", s.port))
	}
	s.start()
	return s
}

// freePortBeforeAnother returns one below those that the kernel gives to clients. A load uses the next one.
func freePortBeforeAnother(t *testing.T) string {
	isFree := func(port int) bool {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		return err == nil && listener.Close() == nil
	}
	for port := 20000 + os.Getpid()%5000*2; port < 32000; port += 2 {
		if isFree(port) && isFree(port+1) {
			return strconv.Itoa(port)
		}
	}
	t.Fatal("no port is free")
	return ""
}

func (s *redisServer) start() {
	process := exec.CommandContext(s.Context(), s.command[0], s.command[1:]...)
	process.Dir = s.directory
	process.Env = append(os.Environ(), "WORKER_PASSWORD="+redisPassword)
	s.must(process.Start())
	s.Cleanup(func() { _ = process.Wait() }) // the context has killed it
	s.process = process
	client := s.database(0)
	s.await("the server starts", func() bool { return client.Ping(s.Context()).Err() == nil })
}

func (s *redisServer) restart() {
	s.must(s.process.Process.Signal(syscall.SIGTERM))
	s.must(s.process.Wait())
	s.start()
}

func (s *redisServer) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *redisServer) database(number int) *redis.Client {
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + s.port, Password: redisPassword, DB: number})
	s.Cleanup(func() { client.Close() })
	return client
}

// script runs a built-in command as the leader does, with BusyBox as sh.
func (s *redisServer) script(command []string, input string) (stdout, stderr string, _ error) {
	command = s.InContainer(command, s.command)
	command[0] = filepath.Join(strings.TrimPrefix(s.env[0], "PATH="), command[0])
	return s.try(command, input)
}

func (s *redisServer) mustScript(command []string, input string) string {
	s.Helper()
	stdout, stderr, err := s.script(command, input)
	if err != nil {
		s.Fatalf("%v:\n%s", err, stderr)
	}
	return stdout
}

func TestRedisComesBack(t *testing.T) {
	tier.Real(t)
	testKeysComeBack(t, "redis")
}

// Near a container's limit, the kernel kills the second server while the first one loads its copy.
func TestRedisLoadsAlthoughItsSourceIsKilled(t *testing.T) {
	tier.Real(t)
	command := append(strings.Fields("redis-server --port PORT --bind 127.0.0.1 --repl-diskless-sync-delay 0 --requirepass"), redisPassword)
	old := startRedis(t, "redis", command...)
	old.must(old.database(0).RPush(t.Context(), "queue", "a", "b").Err())
	dump := old.mustScript(old.Dump(), "")

	s := startRedis(t, "redis", command...)
	cli := filepath.Join(strings.TrimPrefix(s.env[0], "PATH="), "redis-cli")
	s.must(os.Rename(cli, cli+"-real"))
	const killsSource = `#!/bin/sh
		redis-cli-real "$@"
		[ "$3 $4" = "replicaof 127.0.0.1" ] || exit 0
		until redis-cli-real "$1" "$2" info | grep -q master_link_status:up; do sleep 0.1; done
		REDISCLI_AUTH= redis-cli-real -s socket shutdown nosave >&2`
	s.must(os.WriteFile(cli, []byte(killsSource), 0o700))
	s.mustScript(s.Load(dumps.Options{}), dump)
	if queue := s.database(0).LRange(t.Context(), "queue", 0, -1).Val(); fmt.Sprint(queue) != "[a b]" {
		t.Errorf("the queue has %v", queue)
	}
}

func TestRedisIsDumpedWithTheLoginOfItsConfigurationFile(t *testing.T) {
	tier.Real(t)
	for _, password := range []string{`"it's set"`, `'it\'s set'`, `"it\'s set"`} {
		file := filepath.Join(t.TempDir(), "redis.conf")
		text := "requirepass earlier\n  RequirePass " + password + " \r\n# requirepass foobared\nport 1\nrepl-diskless-sync-delay 0\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		s := startRedis(t, "redis", "redis-server", file, "--port", "PORT", "--bind", "127.0.0.1")
		if dump := s.mustScript(s.Dump(), ""); !strings.HasPrefix(dump, "REDIS") {
			t.Errorf("with %s, the dump is %.20q", password, dump)
		}
	}
}

func TestRedisLosesOnlyTheChildOfADump(t *testing.T) {
	tier.Real(t)
	testOnlyTheChildIsKilled(t, "redis")
}

func TestValkeyLosesOnlyTheChildOfADump(t *testing.T) {
	tier.Soak(t, "backups")
	testOnlyTheChildIsKilled(t, "valkey")
}

// testOnlyTheChildIsKilled checks the scores, and then does what the kernel would.
func testOnlyTheChildIsKilled(t *testing.T, family string) {
	const options = "-server --port PORT --bind 127.0.0.1 --repl-diskless-sync-delay 0 --requirepass"
	s := startRedis(t, family, append(strings.Fields(family+options), redisPassword)...)
	client := s.database(0)
	s.must(client.Set(t.Context(), "key", "value", 0).Err())
	s.must(client.ConfigSet(t.Context(), "rdb-key-save-delay", "60000000").Err())
	server := strconv.Itoa(s.process.Process.Pid)
	before := procFile(server, "oom_score_adj")
	failed := make(chan error, 1)
	go func() {
		_, _, err := s.script(s.Dump(), "")
		failed <- err
	}()
	var child string
	s.await("a child has the highest score", func() bool {
		child = procFile(server, "task", server, "children")
		return child != "" && procFile(child, "oom_score_adj") == "1000"
	})
	if after := procFile(server, "oom_score_adj"); after != before {
		t.Errorf("the server's score has changed from %s to %s", before, after)
	}
	s.must(client.ConfigSet(t.Context(), "rdb-key-save-delay", "0").Err())
	s.run([]string{"sh", "-c", "kill -9 " + child}, "")
	if <-failed == nil {
		t.Error("the dump succeeds")
	}
	s.await("the server takes writes", func() bool { return client.Set(t.Context(), "key", "later", 0).Err() == nil })
}

// procFile returns "" if the process has ended.
func procFile(path ...string) string {
	text, _ := os.ReadFile("/proc/" + filepath.Join(path...))
	return strings.TrimSpace(string(text))
}

func (s *redisServer) await(what string, isSo func() bool) {
	s.Helper()
	for start := time.Now(); !isSo(); time.Sleep(20 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			s.Fatal("not within a minute: ", what)
		}
	}
}

func TestValkeyComesBack(t *testing.T) {
	tier.Soak(t, "backups")
	testKeysComeBack(t, "valkey")
}

func testKeysComeBack(t *testing.T, family string) {
	const options = " --port PORT --bind 127.0.0.1 --repl-diskless-sync-delay 0 --databases 20"
	for name, command := range map[string][]string{
		"rdb":        append(strings.Fields(family+"-server"+options), "--requirepass", redisPassword),
		"appendonly": {"sh", "-c", "exec " + family + "-server" + options + ` --appendonly yes --save "" --requirepass "$WORKER_PASSWORD"`},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			old := startRedis(t, family, command...)
			old.must(old.database(0).RPush(ctx, "queue", "a", "b").Err())
			old.must(old.database(19).Set(ctx, "session", "c", time.Hour).Err())
			const expireInTurn = `for n = 1, 20000 do redis.call("set", n, n, "px", n) end return 0`
			old.must(old.database(1).Eval(ctx, expireInTurn, nil).Err())
			if family == "valkey" { // "valkey-cli --rdb" fails at this
				old.must(old.database(2).Do(ctx, "hsetex", "hash", "ex", 3600, "fields", 1, "field", "d").Err())
			}
			dump := old.mustScript(old.Dump(), "")

			s := startRedis(t, family, command...)
			s.mustScript(s.Load(dumps.Options{}), dump)
			if left, _ := filepath.Glob(s.directory + "/load*"); left != nil {
				t.Errorf("the load leaves %v", left)
			}
			s.restart()
			queue := s.database(0).LRange(ctx, "queue", 0, -1).Val()
			expiry := s.database(19).TTL(ctx, "session").Val()
			if fmt.Sprint(queue) != "[a b]" || expiry < 50*time.Minute || expiry > time.Hour {
				t.Errorf("the queue has %v, and the session expires in %s", queue, expiry)
			}

			_, stderr, err := s.script(s.Load(dumps.Options{}), dump[:len(dump)/2])
			if err == nil || !strings.Contains(stderr, "the dump does not load") {
				t.Errorf("half a dump gives the error %v:\n%s", err, stderr)
			}
			s.must(s.database(0).ConfigSet(ctx, "requirepass", "another").Err())
			if _, stderr, err := s.script(s.Dump(), ""); err == nil || !strings.Contains(stderr, "NOAUTH") {
				t.Errorf("a wrong password gives the error %v:\n%s", err, stderr)
			}
		})
	}
}
