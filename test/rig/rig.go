// Package rig boots what a new user has: hosts with systemd, OpenSSH and Docker, a computer that manages them, DNS,
// registries and an ACME authority. All are real programs in namespaces, with no route to anything else, so that
// several rigs can run concurrently. It needs root.
//
// The hosts limit the CPU and memory of their containers, with cgroup v1 or v2. They share this computer's kernel;
// Virtual is a host with its own.
package rig

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// Image is examples/webapp, with the tags 1 and 2.
	Image = "registry.example.com/shop"
	// PrivateImage is the same in a registry that needs RegistryLogin.
	PrivateImage  = "private.example.com/shop"
	RegistryLogin = "shop:correct-horse-battery"
	// ACMEFlags point "asctl cluster up" to the rig's authority.
	ACMEFlags = "--acme-directory https://acme.example.com:14000/dir --acme-ca-file /root/pebble-ca.pem"
	// ClusterUp is that command without its hosts.
	ClusterUp = "asctl cluster up --acme-email ops@example.com " + ACMEFlags + " "
	// TrustStore has the authorities that a machine trusts.
	TrustStore = "/etc/ssl/certs/ca-certificates.crt"
)

// Programs maps the programs that a rig needs to their packages. tools/install.sh installs them.
var Programs = map[string]string{
	"curl": "curl", "dnsmasq": "dnsmasq-base", "docker-registry": "docker-registry", "dockerd": "docker.io",
	"ip": "iproute2", "iptables": "iptables", "pebble": "pebble", "ssh": "openssh-client", "sshd": "openssh-server",
	"sudo": "sudo", "systemctl": "systemd", "busybox": "busybox-static", "haproxy": "haproxy", "nft": "nftables",
}

//go:embed services.sh
var servicesScript string

// Binaries are the paths of our programs. Webapp is examples/webapp, linked statically.
type Binaries struct{ Asctl, Asserver, Webapp string }

func (b Binaries) install(m *Machine) error {
	return errors.Join(m.Copy(b.Asctl, "/usr/local/bin/asctl"), m.Copy(b.Asserver, "/usr/local/bin/asserver"))
}

// Rig is the network 10.0.0.0/24.
type Rig struct {
	// Services is the switch and the gateway, and runs the units dns, registry, private and pebble.
	Services *Machine
	// You has asctl and asserver in /usr/local/bin, knows the hosts' keys, and can log in to them as root.
	You *Machine

	mu       sync.Mutex
	machines map[int]*Machine // by the last byte of the address
}

// Start boots a rig without hosts. The caller must close it.
func Start(ctx context.Context, binaries Binaries) (*Rig, error) {
	services, err := Boot(ctx, "services")
	if err != nil {
		return nil, err
	}
	services.Address = "10.0.0.1"
	r := &Rig{Services: services, machines: map[int]*Machine{1: services}}
	if err := r.prepare(ctx, binaries); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *Rig) prepare(ctx context.Context, binaries Binaries) error {
	pebble, err := exec.LookPath("pebble")
	if err != nil {
		return err
	}
	err = errors.Join(r.Services.Copy(pebble, "/srv/pebble"), r.Services.Copy(binaries.Webapp, "/srv/webapp"))
	if err != nil {
		return err
	}
	if _, err := r.Services.Run(ctx, `ip link add lan address 02:00:00:00:00:01 type bridge
		tar -c -C /srv webapp | gzip -1 >/srv/webapp.gz`); err != nil {
		return err
	}
	if _, err := r.Services.Run(ctx, servicesScript, RegistryLogin, "lan"); err != nil {
		return err
	}
	for _, tag := range []string{"1", "2"} {
		settings := `{"Entrypoint": ["/webapp"], "Env": ["VERSION=v` + tag + `", "PORT=8080", "WORK=0s"]}`
		if _, err := r.Services.Run(ctx, pushScript, "shop:"+tag, settings, "/srv/webapp.gz"); err != nil {
			return err
		}
	}
	if err := r.PushOfficial(ctx, RelayImage); err != nil {
		return err
	}
	if r.You, err = r.connect(ctx, "you", 10, disk{system: ownSystem}); err != nil {
		return err
	}
	_, err = r.You.Run(ctx, "ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp "+TrustStore+" pebble-ca.pem")
	return errors.Join(err, binaries.install(r.You), r.StartAuthority(ctx, 90*24*time.Hour))
}

// Close powers off all machines.
func (r *Rig) Close() {
	for _, m := range r.machines {
		m.PowerOff()
	}
}

// connect boots a machine at 10.0.0.n, and powers off the one that had that address.
func (r *Rig) connect(ctx context.Context, name string, n int, from disk) (*Machine, error) {
	m, err := boot(ctx, name, from)
	if err != nil {
		return nil, err
	}
	m.Address = "10.0.0." + strconv.Itoa(n)
	r.mu.Lock()
	previous := r.machines[n]
	r.machines[n] = m
	r.mu.Unlock()
	if previous != nil {
		previous.PowerOff()
	}
	port := "port" + strconv.Itoa(n)
	_, _ = r.Services.Run(ctx, "ip link delete "+port) // it outlives the previous machine by a moment
	// The MAC address stays, as that of a server does, so the neighbors' ARP caches remain valid.
	link := exec.CommandContext(ctx, "ip", "link", "add", port, "netns", r.Services.PID, "type", "veth",
		"peer", "name", "eth0", "address", fmt.Sprintf("02:00:00:00:00:%02x", n), "netns", m.PID)
	if output, err := link.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w: %s", link, err, output)
	}
	if _, err := r.Services.Run(ctx, "ip link set "+port+" master lan up"); err != nil {
		return nil, err
	}
	_, err = m.Run(ctx, `ip address add "$1/24" dev eth0; ip link set eth0 up; ip route add default via 10.0.0.1
		rm -f /etc/resolv.conf; echo nameserver 10.0.0.1 >/etc/resolv.conf
		printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$(hostname)" >/etc/hosts
		mkdir -p -m 700 .ssh`, m.Address)
	return m, errors.Join(err, m.Copy(r.Services.Path("/srv/ca.pem"), TrustStore))
}

// BootHosts boots hosts concurrently: 1 is h1 at 10.0.0.11. A host that exists is installed anew, with other keys.
func (r *Rig) BootHosts(ctx context.Context, numbers ...int) ([]*Machine, error) {
	return bootEach(numbers, func(n int) (*Machine, error) { return r.bootHost(ctx, n, disk{system: ownSystem}) })
}

func bootEach(numbers []int, boot func(n int) (*Machine, error)) ([]*Machine, error) {
	hosts, errs := make([]*Machine, len(numbers)), make([]error, len(numbers))
	var booting sync.WaitGroup
	for i, n := range numbers {
		booting.Go(func() { hosts[i], errs[i] = boot(n) })
	}
	booting.Wait()
	return hosts, errors.Join(errs...)
}

// Reboot cuts the power of a host, and boots it from the same disk. Writes that were not synced survive too.
func (r *Rig) Reboot(ctx context.Context, n int) (*Machine, error) {
	powerOn, err := r.CutPower(n)
	if err != nil {
		return nil, err
	}
	return powerOn(ctx)
}

// CutPower is the first half of Reboot, and returns the second.
func (r *Rig) CutPower(n int) (powerOn func(context.Context) (*Machine, error), _ error) {
	r.mu.Lock()
	host := r.machines[10+n]
	r.mu.Unlock()
	written, err := os.Open(host.Path("/run/rig/disk"))
	if err != nil {
		return nil, err
	}
	host.PowerOff()
	return func(ctx context.Context) (*Machine, error) {
		defer written.Close()
		return r.bootHost(ctx, n, disk{system: host.system, written: written})
	}, nil
}

// startOwnSystem starts only what a host needs, since this computer may have enabled anything.
const startOwnSystem = `
	if systemctl is-enabled asserver; then node=asserver; fi
	systemctl start systemd-user-sessions ssh docker $node`

func (r *Rig) bootHost(ctx context.Context, n int, from disk) (*Machine, error) {
	m, err := r.connect(ctx, "h"+strconv.Itoa(n), 10+n, from)
	if err != nil {
		return nil, err
	}
	if err := m.Copy(r.You.Path("/root/.ssh/id_ed25519.pub"), "/root/.ssh/authorized_keys"); err != nil {
		return nil, err
	}
	start := startDebian13
	if from.system == ownSystem {
		start = startOwnSystem
	}
	if _, err := m.Run(ctx, `
		for type in ecdsa ed25519; do
			key=/etc/ssh/ssh_host_${type}_key
			[ -e $key ] || ssh-keygen -q -t $type -N '' -f $key
		done`+start); err != nil {
		return nil, err
	}
	return m, r.TrustHostKey(ctx, m)
}

// TrustHostKey replaces the host's keys in your known_hosts with its present ones.
func (r *Rig) TrustHostKey(ctx context.Context, host *Machine) error {
	keys, err := host.Run(ctx, `sed "s/^/$1 /" /etc/ssh/ssh_host_*.pub`, host.Address)
	if err != nil {
		return err
	}
	_, err = r.You.Run(ctx, `cd .ssh; exec 9>lock; flock 9; touch known_hosts
		{ sed "/^$1 /d" known_hosts; printf %s "$2"; } >new; mv new known_hosts`, host.Address, keys)
	return err
}

// Resolve lets a name resolve to the addresses of the hosts, and to no others.
func (r *Rig) Resolve(ctx context.Context, name string, hosts ...*Machine) error {
	var records strings.Builder
	for _, host := range hosts {
		fmt.Fprintln(&records, host.Address, name)
	}
	_, err := r.Services.Run(ctx, `printf %s "$2" >"/srv/names/$1"; systemctl kill -s HUP dns`, name, records.String())
	return err
}

// StartAuthority starts a new pebble, without accounts, that issues certificates of that lifetime. You trust its root.
func (r *Rig) StartAuthority(ctx context.Context, lifetime time.Duration) error {
	configuration := fmt.Sprintf(`{"pebble": {
		"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80, "tlsPort": 443,
		"certificate": "/srv/server.pem", "privateKey": "/srv/server-key.pem", "keyAlgorithm": "ecdsa",
		"retryAfter": {"authz": 1, "order": 1}, "profiles": {"default": {"validityPeriod": %.0f}}}}`, lifetime.Seconds())
	if _, err := r.Services.Run(ctx, `echo "$1" >/srv/pebble.json
		systemctl restart pebble ||
			systemd-run -u pebble -E PEBBLE_VA_NOSLEEP=1 /srv/pebble -config /srv/pebble.json -dnsserver 10.0.0.1:53`,
		configuration); err != nil {
		return err
	}
	err := Retry(ctx, func() error {
		_, err := r.You.Run(ctx, "curl -fsS https://acme.example.com:15000/roots/0 >>"+TrustStore)
		return err
	})
	if err != nil {
		state, _ := r.Services.Run(ctx, "ip -brief link; journalctl --no-pager -n 40 -u dns -u pebble")
		return fmt.Errorf("%w\n%s", err, state)
	}
	return nil
}

// Logins returns the hosts as arguments of "asctl cluster up".
func Logins(hosts ...*Machine) string {
	var logins []string
	for _, host := range hosts {
		logins = append(logins, "root@"+host.Address)
	}
	return strings.Join(logins, " ")
}
