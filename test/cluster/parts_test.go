package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/mariadbtest"
	"github.com/asctl/as/internal/providers/postgrestest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestGroupsConvergeWhateverTheirPartsDo breaks HAProxy, PostgreSQL and MariaDB in the middle of a scale-out and of a scale-in
// by 18. Afterwards the group converges by itself. Another group is not delayed, and lines of others stay.
func TestGroupsConvergeWhateverTheirPartsDo(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	contracttest.NeedProgram(t, "haproxy", "haproxy")
	database, err := postgrestest.New()
	if errors.Is(err, postgrestest.ErrMissing) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(database.Close)
	users, err := mariadbtest.New()
	if errors.Is(err, mariadbtest.ErrMissing) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(users.Close)
	p := &parts{T: t, database: database, users: users, proxy: startProxy(t)}
	p.prepareDatabases()
	p.world = start(t, nodes.Options{Providers: p.providers()})
	p.createConfiguration(webConfiguration())
	web := webGroup(2)
	web.AccessLists = append(web.AccessLists, &pb.Group_AccessList{Provider: "users", List: "db"})
	p.createGroup("web", web)
	beside := webGroup(1)
	beside.Balancers, beside.AccessLists = nil, nil
	beside.HealthCheck.Types = []pb.HealthCheck_Type{pb.HealthCheck_PROVIDER}
	p.createGroup("beside", beside)
	p.awaitSettled("web", 2)

	for _, fault := range []struct {
		name        string
		break_, fix func()
	}{
		{"HAProxy is killed, and starts empty", p.proxy.kill, p.proxy.run},
		{"HAProxy is frozen", func() { p.proxy.signal(syscall.SIGSTOP) }, func() { p.proxy.signal(syscall.SIGCONT) }},
		{"PostgreSQL is killed", database.Kill, func() { p.succeeds(database.Start()) }},
		{"PostgreSQL is frozen", func() { p.succeeds(database.Freeze(true)) }, func() { p.succeeds(database.Freeze(false)) }},
		{"PostgreSQL's disk is full", p.fillDisk, p.freeDisk},
		{"MariaDB is killed", users.Kill, func() { p.succeeds(users.Start()) }},
		{"MariaDB is frozen", func() { p.succeeds(users.Freeze(true)) }, func() { p.succeeds(users.Freeze(false)) }},
		{"PostgreSQL refuses", func() { p.sql("alter role asctl nologin") }, func() { p.sql("alter role asctl login") }},
	} {
		for _, desired := range []int32{20, 2} {
			began := time.Now()
			p.setDesired("web", desired)
			time.Sleep(100 * time.Millisecond) // in the middle of it
			fault.break_()
			other := time.Now()
			one := 3 - int32(len(p.instances("beside", false))) // 1 or 2
			p.setDesired("beside", one)
			p.awaitSettled("beside", one)
			delay := time.Since(other)
			time.Sleep(3 * time.Second)
			fault.fix()
			fixed := time.Now()
			p.awaitSettled("web", desired)
			p.eventually("the parts have the instances", p.check)
			p.eventually("requests are accepted again", func() error {
				if conditions := p.group("web").Conditions; len(conditions) > 0 {
					return fmt.Errorf("conditions %v", conditions)
				}
				return nil
			})
			t.Logf("%s, to %d: converged %s after the repair, %s after the request; another group took %s",
				fault.name, desired, time.Since(fixed).Round(10*time.Millisecond), time.Since(began).Round(10*time.Millisecond),
				delay.Round(10*time.Millisecond))
			if delay > 10*time.Second {
				t.Errorf("%s: another group took %s", fault.name, delay)
			}
		}
	}
}

// parts are a cluster with real parts.
type parts struct {
	*testing.T
	*world
	database *postgrestest.Server
	users    *mariadbtest.Server
	proxy    *proxy
}

func (p *parts) succeeds(err error) {
	p.T.Helper()
	if err != nil {
		p.T.Fatal(err)
	}
}

func (p *parts) providers() string {
	dsn := filepath.Join(p.T.TempDir(), "dsn")
	text := strings.Replace(p.database.DSN("postgres"), "user=postgres", "user=asctl", 1)
	p.succeeds(os.WriteFile(dsn, []byte(text), 0o600))
	users := filepath.Join(p.T.TempDir(), "dsn")
	p.succeeds(os.WriteFile(users, fmt.Appendf(nil, "root@unix(%s/socket)/asctl", p.users.Directory), 0o600))
	_, pool, _ := strings.Cut(processProviders(), "address-pool: ")
	pool, _, _ = strings.Cut(pool, "}")
	return fmt.Sprintf(`
providers:
  compute:
    local: {type: process, directory: {{.Shared}}/instances, address-pool: %s}
  balancer:
    edge: {type: haproxy, sockets: ["unix:%s/admin.sock"], pools: {web: {backend: be_web}}}
  access-list:
    files: {type: postgres, dsn: {file: %s}, lists: {db: {database: shop, user: app}}}
    users: {type: mariadb, dsn: {file: %s}, lists: {db: {template-user: app@192.0.2.1}}}
`, pool, p.proxy.directory, dsn, users)
}

// foreign is a line that a person has written.
const foreign = "host shop app 10.9.9.9/32 scram-sha-256 # by hand\n"

func (p *parts) prepareDatabases() {
	p.succeeds(p.users.Do("create database asctl; create user 'app'@'192.0.2.1' identified by 'app'"))
	for _, statement := range []string{"create role asctl superuser login", "create role app login", "create database shop"} {
		p.sql(statement)
	}
	hba := filepath.Join(p.database.Directory, "data", "pg_hba.conf")
	f, err := os.OpenFile(hba, os.O_APPEND|os.O_WRONLY, 0)
	p.succeeds(err)
	_, err = f.WriteString(foreign)
	p.succeeds(errors.Join(err, f.Close()))
	p.onSmallDisk()
}

// onSmallDisk moves the data of PostgreSQL to a disk of its own.
func (p *parts) onSmallDisk() {
	if os.Geteuid() != 0 {
		return
	}
	p.database.Kill()
	p.shell("mv data old && mkdir data && mount -t tmpfs -o size=256m tmpfs data && cp -a old/. data && chown --reference=old data && chmod 700 data")
	p.T.Cleanup(func() { p.database.Kill(); p.shell("umount --lazy data") }) // its processes end a little later
	p.succeeds(p.database.Start())
}

func (p *parts) fillDisk() {
	if os.Geteuid() == 0 {
		p.shell("dd if=/dev/zero of=data/filler bs=1M 2>/dev/null || true; df data | grep -q 100%")
	}
}

func (p *parts) freeDisk() { p.shell("rm -f data/filler") }

// shell runs a command beside the data of PostgreSQL.
func (p *parts) shell(command string) {
	p.T.Helper()
	c := exec.Command("sh", "-c", command)
	c.Dir = p.database.Directory
	if out, err := c.CombinedOutput(); err != nil {
		p.T.Fatalf("%s: %v: %s", command, err, out)
	}
}

func (p *parts) sql(statement string) {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	admin, err := p.database.Admin(ctx)
	p.succeeds(err)
	_, err = admin.Exec(ctx, statement)
	p.succeeds(errors.Join(err, admin.Close(ctx)))
}

var ruleOfInstance = regexp.MustCompile(`(?m)^host "shop" "app" .* (i-[0-9a-f]+)$`)

// check compares the servers of HAProxy and the rules of PostgreSQL with the instances.
func (p *parts) check() error {
	var want []string
	for id := range p.instances("web", false) {
		want = append(want, id)
	}
	slices.Sort(want)
	hba, err := os.ReadFile(filepath.Join(p.database.Directory, "data", "pg_hba.conf"))
	if err != nil {
		return err
	}
	if !strings.Contains(string(hba), foreign) {
		p.T.Fatal("the line of a person is gone")
	}
	servers, err := p.proxy.servers()
	if err != nil {
		return err
	}
	var rules []string
	for _, found := range ruleOfInstance.FindAllStringSubmatch(string(hba), -1) {
		rules = append(rules, found[1])
	}
	slices.Sort(rules)
	users, err := p.usersMade()
	if err != nil {
		return err
	}
	if !slices.Equal(rules, want) || !slices.Equal(servers, want) || users != len(want) {
		return fmt.Errorf("instances %v, rules %v, servers %v, %d users", want, rules, servers, users)
	}
	return nil
}

// usersMade returns how many addresses may connect to MariaDB.
func (p *parts) usersMade() (n int, err error) {
	admin, err := p.users.Admin()
	if err != nil {
		return 0, err
	}
	defer admin.Close()
	err = admin.QueryRow("select count(*) from mysql.user where user = 'app' and host <> '192.0.2.1'").Scan(&n)
	return n, err
}

// proxy is a HAProxy with the sample configuration.
type proxy struct {
	t         *testing.T
	directory string
	process   *exec.Cmd
}

func startProxy(t *testing.T) *proxy {
	directory, err := os.MkdirTemp("", "as-haproxy-") // a short path: those of sockets are limited
	if err != nil {
		t.Fatal(err)
	}
	sample, err := os.ReadFile("../../deploy/haproxy.cfg")
	if err != nil {
		t.Fatal(err)
	}
	config := strings.NewReplacer("/run/haproxy/", directory+"/", "127.0.0.1:8080", "unix@"+directory+"/http.sock").Replace(string(sample))
	if err := os.WriteFile(directory+"/cfg", []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	p := &proxy{t: t, directory: directory}
	p.run()
	t.Cleanup(func() { p.kill(); _ = os.RemoveAll(directory) })
	return p
}

func (p *proxy) run() {
	p.process = exec.Command("haproxy", "-db", "-f", p.directory+"/cfg")
	if err := p.process.Start(); err != nil {
		p.t.Fatal(err)
	}
	for began := time.Now(); time.Since(began) < patience; time.Sleep(20 * time.Millisecond) {
		if _, err := p.servers(); err == nil {
			return
		}
	}
	p.t.Fatal("HAProxy does not start")
}

func (p *proxy) signal(s os.Signal) { _ = p.process.Process.Signal(s) } // it may have ended

func (p *proxy) kill() {
	p.signal(os.Kill)
	_ = p.process.Wait()
}

var server = regexp.MustCompile(`\bas-(i-[0-9a-f]+)\b`)

// servers returns the instances that HAProxy has.
func (p *proxy) servers() ([]string, error) {
	conn, err := net.Dial("unix", p.directory+"/admin.sock")
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(5 * time.Second)); err != nil {
		return nil, err
	}
	if _, err := fmt.Fprintln(conn, "show servers state be_web"); err != nil {
		return nil, err
	}
	reply, err := io.ReadAll(conn)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, match := range server.FindAllStringSubmatch(string(reply), -1) {
		found = append(found, match[1])
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}
