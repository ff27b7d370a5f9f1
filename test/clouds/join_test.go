package clouds

import (
	"context"
	"crypto/ed25519"
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/docker"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// joinRig boots machines with the user data of a docker provider, without nodes.
type joinRig struct {
	*testing.T
	*lxdtest.Server
	providers.HostJoiner
}

func newJoinRig(t *testing.T) joinRig {
	s, _ := newLXD(t, newNetwork())
	public, private, _ := ed25519.GenerateKey(nil)
	key, _ := ssh.NewPublicKey(public)
	c := autoscaling.Cluster{SSHKey: &autoscaling.SSHKey{Public: strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))}}
	var settings docker.Settings
	settings.SetDefaults()
	p, err := settings.Open(providers.Dependencies{
		SSHKey:       func() (ed25519.PrivateKey, error) { return private, nil },
		EnsureSSHKey: func(context.Context) (string, error) { return c.AuthorizedKeysLine(), nil },
	})
	check(t, err)
	return joinRig{t, s, p.(providers.HostJoiner)}
}

func (r joinRig) boot(name, image, own string) {
	data, err := r.HostUserData(r.Context(), name, own)
	check(r.T, err)
	_, err = r.LXC("launch", image, name, "-c", "cloud-init.user-data="+data)
	check(r.T, err)
}

func (r joinRig) shell(name, script string) string {
	r.Helper()
	out, err := r.LXC("exec", name, "--", "sh", "-ec", script)
	check(r.T, err)
	return out
}

// join takes the machine for that of the instance, until that succeeds, fails permanently or the time is over.
func (r joinRig) join(name, instance string, within time.Duration) (l providers.Listing, err error) {
	address := r.shell(name, `timeout 120 sh -c 'until hostname -I | grep -o "198[.0-9]*"; do sleep 1; done'`)
	ctx, cancel := context.WithTimeout(r.Context(), within)
	defer cancel()
	for {
		l, err = r.JoinHost(ctx, &providers.Host{ID: instance, Added: autoscaling.AddedHost{Address: address}}, "c")
		if err == nil || errors.Is(err, providers.ErrBootFailed) || providers.Pause(ctx, time.Second) != nil {
			return l, err
		}
	}
}

func (r joinRig) mustJoin(name string) providers.Listing {
	r.Helper()
	l, err := r.join(name, name, timeout)
	check(r.T, err)
	r.shell(name, "iptables -t raw -S PREROUTING | grep '169.254.169.254.*DROP'")
	return l
}

func TestOnlyTheRightMachineJoinsAfterCloudInit(t *testing.T) {
	tier.Soak(t, "clouds")
	r := newJoinRig(t)
	r.boot("good", lxdtest.Debian, "#!/bin/sh\nsleep 1; echo grüß >/root/done")
	r.boot("bad", lxdtest.Docker, "#!/bin/sh\nexit 3")
	r.mustJoin("good")
	r.shell("good", "grep grüß /root/done")
	r.shell("good", `timeout 60 sh -c 'until docker info | grep "Live Restore Enabled: true"; do sleep 1; done'`)
	if _, err := r.join("bad", "bad", timeout); !errors.Is(err, providers.ErrBootFailed) {
		t.Errorf("after a failed script: %v", err)
	} else {
		t.Log(err)
	}
	for _, name := range []string{"good", "bad"} {
		if _, err := r.join(name, "other", time.Second/2); err == nil || errors.Is(err, providers.ErrBootFailed) {
			t.Errorf("with %s at the address of another instance: %v", name, err)
		}
	}
}

func TestHostsJoinWithAnyUserDataAndFromSnapshots(t *testing.T) {
	tier.Soak(t, "clouds")
	r := newJoinRig(t)
	for name, own := range map[string]string{
		"jinja": "## template: jinja\n#!/bin/sh\ntouch /root/{{ 'do' + 'ne' }}",
		"mime": "Content-Type: multipart/mixed; boundary=b\nMIME-Version: 1.0\n\n--b\nContent-Type: text/cloud-config\n\n" +
			"runcmd: [touch /root/done]\n--b--\n",
		"hardened": `#cloud-config
users: [{name: ops}]
write_files: [{path: /etc/ssh/sshd_config, append: true, content: "AllowTcpForwarding no\nAllowUsers ops\n"}]
runcmd: ["sshd -T -C user=ops | grep 'allowtcpforwarding no' && touch /root/done"]`,
	} {
		r.boot(name, lxdtest.Docker, own)
		r.mustJoin(name)
		r.shell(name, "test -e /root/done")
	}
	store := r.mustJoin("mime").Store
	r.shell("mime", "tar -c /etc/hosts | docker import - x; docker create -l as.instance=i-1 -l as.cluster=c x /x")
	lxc(t, r.Server, "stop mime")
	lxc(t, r.Server, "publish mime --alias snapshot --compression none")
	lxc(t, r.Server, "start mime")
	r.boot("copy", "snapshot", "")
	if l := r.mustJoin("copy"); l.Store == store || len(l.Machines) > 0 {
		t.Errorf("the copy of store %s has %+v", store, l)
	}
	if l := r.mustJoin("mime"); l.Store != store || len(l.Machines) != 1 {
		t.Errorf("after a reboot, store %s has %+v", store, l)
	}
}
