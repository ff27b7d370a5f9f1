package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/hostinit"
)

const (
	// engineUser is the user as whom the nodes log in. On a node, "as" is asserver's own user.
	engineUser     = hostinit.User
	authorizedKeys = "/var/lib/as-engine/.ssh/authorized_keys"
)

// machine is a host that asctl is logged in to.
type machine struct {
	// label is the host as it was typed, without the user.
	label string
	shell shell
	facts facts
}

type loginFunc func(ctx context.Context, target string) (shell, facts, error)

func (login loginFunc) open(ctx context.Context, target string) (*machine, error) {
	m := &machine{label: target[strings.LastIndex(target, "@")+1:]}
	var err error
	m.shell, m.facts, err = login(ctx, target)
	return m, failedAt(m.label, "log in", err)
}

// run runs a script, shows its notes, and keeps its facts.
func (m *machine) run(ctx context.Context, t Terminal, s script) error {
	s.note = func(text string) { t.Print("%s: %s", m.label, text) }
	found, err := m.shell.run(ctx, s)
	maps.Copy(m.facts, found)
	return err
}

// inspect finds out whether the machine can be a Docker host. peer is the address of a node, if one is known.
func (m *machine) inspect(ctx context.Context, t Terminal, peer string) error {
	if err := m.run(ctx, t, script{name: "inspect-host", variables: map[string]string{"peer": peer}}); err != nil {
		return err
	}
	switch {
	case m.facts["engine-group"] == "root":
		return errors.New(`only root can use /var/run/docker.sock, as with Docker's snap: ` +
			`run "groupadd --system docker", and restart the engine`)
	case m.facts["host-keys"] == "":
		return errors.New(`OpenSSH has no host key: run "ssh-keygen -A"`)
	}
	if err := checkSSHD(m.facts["sshd"], m.facts["engine-group"]); err != nil {
		return err
	}
	return m.inspectEngine(ctx, t, false)
}

// checkSSHD returns an error if the output of "sshd -T" shows that the nodes could not reach the engine.
func checkSSHD(settings, engineGroup string) error {
	values := map[string][]string{}
	for line := range strings.Lines(strings.ToLower(settings)) {
		if words := strings.Fields(line); len(words) > 1 {
			values[words[0]] = append(values[words[0]], words[1:]...)
		}
	}
	var obstacles, cures []string
	for _, need := range []struct {
		key  string
		good []string
	}{
		{"AllowTcpForwarding", []string{"local", "yes", "all"}},
		{"AllowStreamLocalForwarding", []string{"local", "yes", "all"}},
		{"DisableForwarding", []string{"no"}},
		{"PubkeyAuthentication", []string{"yes"}},
	} {
		if value := values[strings.ToLower(need.key)]; value != nil && !slices.Contains(need.good, value[0]) {
			obstacles, cures = append(obstacles, need.key+" "+value[0]), append(cures, need.key+" "+need.good[0])
		}
	}
	switch {
	case obstacles != nil:
		return fmt.Errorf("sshd has %s, so the nodes cannot reach Docker: append this to /etc/ssh/sshd_config, and reload sshd"+
			"\nMatch User %s\n    %s", strings.Join(obstacles, " and "), engineUser, strings.Join(cures, "\n    "))
	case slices.Contains(values["permitopen"], "none"):
		return errors.New("sshd has PermitOpen none, so the nodes cannot reach Docker: remove it from /etc/ssh/sshd_config, and reload sshd")
	case !allowsAny(values["allowusers"], engineUser):
		return fmt.Errorf("the nodes log in as %s: add that to AllowUsers in /etc/ssh/sshd_config, and reload sshd", engineUser)
	case !allowsAny(values["allowgroups"], engineUser, "docker", engineGroup):
		return fmt.Errorf("the nodes log in as %s: add that to AllowGroups in /etc/ssh/sshd_config, and reload sshd", engineUser)
	}
	return nil
}

// allowsAny reports whether a list of sshd is empty, or has a pattern for one of the names.
func allowsAny(patterns []string, names ...string) bool {
	for _, pattern := range patterns {
		pattern, _, _ = strings.Cut(pattern, "@")
		for _, name := range names {
			if matches, _ := path.Match(pattern, name); matches {
				return true
			}
		}
	}
	return patterns == nil
}

var notInIDs = regexp.MustCompile(`[^a-z0-9]+`)

// ownID returns the machine's own name as a valid id.
func (m *machine) ownID() string {
	name := strings.ToLower(m.facts["hostname"])
	if _, err := netip.ParseAddr(name); err != nil {
		name, _, _ = strings.Cut(name, ".")
	}
	id := strings.Trim(notInIDs.ReplaceAllString(name, "-"), "-")
	if autoscaling.ValidID(id) {
		return id
	}
	return strings.TrimRight(fmt.Sprintf("%.63s", "host-"+id), "-")
}

// sshServer returns the address and port at which the machine has accepted asctl's connection.
func (m *machine) sshServer() (address, port string) {
	if words := strings.Fields(m.facts["connection"]); len(words) == 4 {
		return words[2], words[3]
	}
	return "", "22"
}

// addresses returns the machine's addresses, the preferred first: private ones, that of the login, IPv4.
func (m *machine) addresses() []netip.Addr {
	var all []netip.Addr
	for word := range strings.FieldsSeq(m.facts["addresses"]) {
		if a, err := netip.ParseAddr(word); err == nil && a.IsGlobalUnicast() {
			all = append(all, a)
		}
	}
	login, _ := m.sshServer()
	rank := func(a netip.Addr) (rank int) {
		for _, preferred := range []bool{autoscaling.IsPrivateAddress(a), a.String() == login, a.Is4()} {
			if rank *= 2; !preferred {
				rank++
			}
		}
		return rank
	}
	slices.SortStableFunc(all, func(a, b netip.Addr) int { return rank(a) - rank(b) })
	return all
}

func publicAddressError(a netip.Addr) error {
	return fmt.Errorf("its address %s is public, and the ports that containers publish bypass firewalls such as ufw: "+
		"put the hosts into a private network, such as your provider's or WireGuard, or add --allow-public-address", a)
}

func (m *machine) hostKeys() []string { return strings.Split(m.facts["host-keys"], "\n") }

// hostKey returns the key to pin.
func (m *machine) hostKey() string {
	keys := m.hostKeys()
	return keys[max(0, slices.IndexFunc(keys, func(key string) bool { return strings.HasPrefix(key, "ssh-ed25519 ") }))]
}

// admits reports whether the machine has a cluster's public key.
func (m *machine) admits(key string) bool {
	return key != "" && strings.Contains(m.facts["authorized"], key)
}

// checkOwner returns an error if the machine admits only other clusters than that of the key.
func (m *machine) checkOwner(key string) error {
	if m.facts["authorized"] == "" || m.admits(key) {
		return nil
	}
	return fmt.Errorf("it is a host of another cluster: remove it there, and then delete %s on it", authorizedKeys)
}
